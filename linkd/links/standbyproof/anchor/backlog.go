package anchor

import (
	"slices"
	"sort"
	"time"
)

// This file examines the events that the Raft log lacks. Surveys ask for them most often on an overloaded
// node, so the work depends on those events, and not on the number of devices.

// maxGuessed is the buffer's size up to which a survey guesses the offsets of devices without an anchor. A guess
// compares all their events while Apply waits, and it is Apply that brings the probes that would anchor them.
const maxGuessed = 512

// noteBacklog lists a stream that has received an event.
func (b *Buffer) noteBacklog(s *stream) {
	if !s.listed {
		s.listed = true
		b.backlogged = append(b.backlogged, s)
	}
}

// withBacklog returns the streams that have own events, and forgets the others.
func (b *Buffer) withBacklog() []*stream {
	b.backlogged = slices.DeleteFunc(b.backlogged, func(s *stream) bool {
		s.listed = len(s.own) > 0
		return !s.listed
	})
	return b.backlogged
}

// Oldest returns when the oldest event arrived that a claim would commit; zero if there is none.
func (b *Buffer) Oldest() (oldest time.Time) {
	for _, s := range b.withBacklog() {
		if at := b.firstUncommitted(s, time.Time{}); !at.IsZero() && (oldest.IsZero() || at.Before(oldest)) {
			oldest = at
		}
	}
	return oldest
}

// Unheard counts the devices with an event from before some time, since which the Raft log has
// received no event at all.
func (b *Buffer) Unheard(before time.Time) (n int) {
	if !b.lastLogged.Before(before) { // the usual case, which needs no event parsed
		return 0
	}
	for _, s := range b.withBacklog() {
		if s.search != nil && !s.search.found { // a guess must not close the active link
			continue
		}
		// Earlier events do not count, because the link's last commit can be late.
		if at := b.firstUncommitted(s, b.lastLogged); !at.IsZero() && at.Before(before) {
			n++
		}
	}
	return n
}

// firstUncommitted returns the first arrival after some time of an event that the Raft log lacks; zero if there is none.
func (b *Buffer) firstUncommitted(s *stream, after time.Time) time.Time {
	next := 0
	switch q := s.search; {
	case q == nil:
	case q.bounds.found:
		_, next = s.overlap(q.bounds.offset)
	case q.found:
		_, next = s.overlap(q.offset)
	case b.size <= maxGuessed:
		_, next = s.overlap(s.guess(b.callIDs()))
	default: // an estimate: the events that arrived after the last commit
		next = sort.Search(len(s.own), func(i int) bool { return s.own[i].At.After(b.lastLogged) })
	}
	for i := next; i < len(s.own); i++ {
		if s.own[i].At.After(after) && s.own[i].parse() != nil {
			return s.own[i].At
		}
	}
	return time.Time{}
}
