package anchor

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

const (
	// MinAgreement is how long rounds must have agreed on an offset before a device is covered,
	// unless the switch's monitors are known to lag by more.
	MinAgreement = 250 * time.Millisecond
	// MaxLag is how long a response is assumed to overtake an event at most. An offset on which
	// rounds have agreed for this long is final.
	MaxLag = 5 * time.Second
)

// event is an event of the standby's connection. Most are never parsed, because the checksum of
// their text equals that of the committed copy.
type event struct {
	driver.RawEvent
	fact *fsmpb.Fact // nil: not parsed
	seq  uint64      // order of arrival among all devices
}

// stream is one device's events on the standby's connection and in the Raft log.
//
// While search is set, own and logged hold all events since it began. Otherwise the anchor is
// final: they hold the unpaired events, and one of them is empty.
type stream struct {
	monitor *fsmpb.Fact
	own     []event
	logged  []*fsmpb.Fact
	search  *search
	listed  bool // it is in Buffer.backlogged
	gap     bool // after the claim: the device was not covered, so logged is a guess

	// unpaired has the last committed events that were discarded without a copy since the anchor was last final.
	unpaired []*fsmpb.Fact
	// lastChange is the last committed event that has changed a connection; nil: there was none.
	lastChange *fsmpb.Fact
	settledAt  time.Time // when the anchor last became final

	started  time.Time // when its events were last discarded
	missedAt time.Time // of the last copy that it has missed, if it is overdue
	dueSince time.Time // when the oldest copy became due that has not arrived; zero: none is due
	awaited  bool      // it is in delivery.awaiting
	overdue  bool      // a copy is overdue, so the stream stays empty and unanchored

	snapshotAt time.Time // of the first snapshot that may show the backlog's effects, or else of the last
	superseded uint64    // the seq up to which a snapshot may have given the state the effects of own events
}

// search is the evidence about a stream's offset, by which own[i] is a copy of logged[i+offset].
type search struct {
	// first and current are the stream's lengths in its first round and in the one under way.
	first, current *lengths

	found    bool // offset is consistent with all events and with the last round
	offset   int
	since    time.Time     // of the first round with the present result
	agreed   time.Duration // from then to the start of the last round
	disputed bool          // an earlier offset was refuted, so a monitor may be lagging

	longest       time.Duration // the longest agreement on any offset
	longestOffset int
	rival         time.Duration // the longest agreement on any other offset

	// lastRound is when the last round ended. witnessed is the offset that covered the device after the last
	// round that a committed event has followed; nil: none did.
	lastRound time.Time
	witnessed *int

	// bounds is the evidence of pairs of rounds, which a lagging copy does not refute.
	bounds lagBounds
	// reportedAmong is the active link's set of monitors when that was last found to have the device.
	reportedAmong fsm.Tally
}

// lengths are the number of own events at probe A and of logged events at probe L.
type lengths struct{ own, logged int }

// covered reports whether the stream's remainder can be trusted, if monitors lag by less than lag.
func (s *stream) covered(lag time.Duration) bool {
	q := s.search
	return q == nil || q.bounds.found || q.found && !q.disputed && q.agreed >= lag
}

// overlap returns the range of own events that have a logged counterpart at an offset.
func (s *stream) overlap(offset int) (from, to int) {
	from = max(0, -offset)
	return from, max(from, min(len(s.own), len(s.logged)-offset))
}

// consistent reports whether all pairs at an offset are copies.
func (s *stream) consistent(offset int, ids *callIDs) bool {
	from, to := s.overlap(offset)
	return s.lastCopies(offset, ids) == to-from
}

// lastPairDiffers reports whether the newest pair at an offset refutes it.
func (s *stream) lastPairDiffers(offset int, ids *callIDs) bool {
	from, to := s.overlap(offset)
	return from < to && !ids.copies(s.logged[to-1+offset], s.own[to-1].fact)
}

// refute drops the provisional offset.
func (q *search) refute() {
	q.found, q.disputed, q.since, q.agreed = false, true, time.Time{}, 0
}

// finishRound evaluates a round at probe B. It confirms an offset only for the time of probe A, because
// a lagging copy that arrives during the round looks like a new event.
func (s *stream) finishRound(ids *callIDs, began, now time.Time) {
	q, at := s.search, s.search.current
	if q.current = nil; q.first == nil {
		q.first = at
	}
	least, most := at.logged-len(s.own), at.logged-at.own
	if q.found && (q.offset < least || q.offset > most) {
		q.refute()
	}
	if !q.found {
		if offset, ok := s.onlyOffset(least, most, ids); ok {
			q.found, q.offset, q.since = true, offset, now
		} else if q.since.IsZero() {
			q.since = now
		}
	}
	q.agreed = max(0, began.Sub(q.since))
	if q.found {
		q.rankAgreement()
	}
}

// rankAgreement enters the present offset's agreement into longest or rival.
func (q *search) rankAgreement() {
	switch {
	case q.offset == q.longestOffset:
		q.longest = max(q.longest, q.agreed)
	case q.agreed > q.longest:
		q.rival, q.longest, q.longestOffset = q.longest, q.agreed, q.offset
	default:
		q.rival = max(q.rival, q.agreed)
	}
}

// agreedBeside returns the longest agreement on any offset but one.
func (q *search) agreedBeside(offset int) time.Duration {
	if offset == q.longestOffset {
		return q.rival
	}
	return q.longest
}

// onlyOffset returns the consistent offset in a range, if there is exactly one.
func (s *stream) onlyOffset(least, most int, ids *callIDs) (offset int, ok bool) {
	n := 0
	for candidate := least; candidate <= most && n < 2; candidate++ {
		if s.consistent(candidate, ids) {
			offset, n = candidate, n+1
		}
	}
	return offset, n == 1
}

// uniquePair finds the two copies of an event that occurs only once. Events from before the first
// round do not count: one side may lack them and have a later, equal event instead.
func (s *stream) uniquePair(f *fsmpb.Fact, ids *callIDs) (own, logged int, ok bool) {
	first := s.search.first
	if first == nil || !beginsConnection(f.GetCall()) {
		return 0, 0, false
	}
	own = onlyIndex(s.own, func(e event) bool { return evidence.Same(f, e.fact) })
	logged = onlyIndex(s.logged, func(l *fsmpb.Fact) bool { return evidence.Same(f, l) })
	return own, logged, own >= first.own && logged >= first.logged && ids.sameCall(s.logged[logged], s.own[own].fact)
}

// onlyIndex returns the index of the only element that matches; -1 if none or several do.
func onlyIndex[T any](list []T, match func(T) bool) int {
	i := slices.IndexFunc(list, match)
	if i < 0 || slices.ContainsFunc(list[i+1:], match) {
		return -1
	}
	return i
}

// guess returns the most likely offset of a stream without a final anchor: that of its rounds, the one at
// which most of the latest events are copies, or else the one by which no own event has been committed.
func (s *stream) guess(ids *callIDs) int {
	best, longest := len(s.logged), 0
	switch q := s.search; {
	case q.bounds.found:
		return q.bounds.offset
	case q.found && !q.disputed:
		return q.offset
	}
	for offset := len(s.logged) - 1; offset > -len(s.own); offset-- {
		if n := s.lastCopies(offset, ids); n > longest {
			best, longest = offset, n
		}
	}
	return best
}

// lastCopies counts the pairs at an offset that follow the last one that differs, so that an event
// which only one side has does not hide the offset. After a difference, they count only if one is
// about a call, because other events repeat too often.
func (s *stream) lastCopies(offset int, ids *callIDs) int {
	from, to := s.overlap(offset)
	i, call := to, false
	for i > from && ids.copies(s.logged[i-1+offset], s.own[i-1].fact) {
		i--
		call = call || s.own[i].fact.GetCall() != nil
	}
	if i > from && !call {
		return 0
	}
	return to - i
}
