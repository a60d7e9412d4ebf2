package xsiintake

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/internal/xsiviews"
)

// The limits of an effect's wait for its cause. The cause may never come, as when two phones ring at once.
const (
	CauseWait    = 50 * time.Millisecond // from when the server is free to send the cause
	FailoverWait = time.Second           // from the claim, while events are redelivered
	CauseLimit   = 5 * time.Second       // from when the effect could have been committed
)

// commitMark has the time at which the facts before it were committed, or dropped.
type commitMark struct{ at atomic.Pointer[time.Time] }

func (m *commitMark) settle(bool) { m.at.Store(new(time.Now())) }

// age is 0 while the commit is pending.
func (m *commitMark) age() time.Duration {
	if at := m.at.Load(); at != nil {
		return time.Since(*at)
	}
	return 0
}

// queue has the events of a stream that are in order, but not mapped yet. It is in Intake.blocked unless it is empty.
type queue struct {
	stream xsiviews.Stream
	events []*Event
}

// queueOf returns nil if a stream has no waiting event.
func (in *Intake) queueOf(s xsiviews.Stream) *queue {
	for _, q := range in.blocked {
		if q.stream == s {
			return q
		}
	}
	return nil
}

// enqueue appends an event to its queue, which Unblock then examines first.
func (in *Intake) enqueue(e *Event) {
	q := in.queueOf(e.Stream)
	if q == nil {
		q = &queue{stream: e.Stream}
	}
	q.events = append(q.events, e)
	in.unlist(q)
	in.blocked = slices.Insert(in.blocked, 0, q)
}

func (in *Intake) unlist(q *queue) {
	in.blocked = slices.DeleteFunc(in.blocked, func(other *queue) bool { return other == q })
}

func (in *Intake) mapFirst(q *queue) {
	e := q.events[0]
	q.events = q.events[1:]
	if len(q.events) == 0 {
		in.unlist(q)
	}
	in.mapEvent(e)
}

// Unblock maps waiting events until all that remain lack their causes.
func (in *Intake) Unblock() {
	for i := 0; i < len(in.blocked) && in.conn.Sink != nil; {
		q := in.blocked[i]
		if in.visits.delay(q.events[0]) || in.waitsForCause(q.events[0]) {
			i++
			continue
		}
		in.mapFirst(q)
		i = 0 // it may be the cause of any other
	}
}

// waitsForCause reports whether an event must still wait, and then makes sure that the wait ends.
func (in *Intake) waitsForCause(e *Event) bool {
	cause := in.views.MissingCause(e.Device, e.Data)
	if cause == "" {
		return false
	}
	if e.blockedAt == nil {
		e.blockedAt = new(commitMark)
		in.conn.Sink.Settled(e.blockedAt.settle)
	}
	left := CauseWait - min(in.age(e), in.freeToSendFor(cause))
	left = min(left, CauseLimit-e.blockedAt.age())
	if !e.Undisturbed {
		left = max(left, FailoverWait-time.Since(in.claimedAt))
	}
	if left <= 0 {
		return false
	}
	if now := time.Now(); !e.recheckAt.After(now) {
		e.recheckAt = now.Add(left)
		in.unblockAfter(left)
	}
	return true
}

func (in *Intake) unblockAfter(wait time.Duration) {
	in.conn.After(wait, func() { in.conn.InTurn(in.Unblock) })
}

// freeToSendFor returns how long no commit has delayed a device's next event, up to CauseLimit.
// The server may hold that event until the previous one is acknowledged, which takes a commit.
// If the previous one waits for its own cause, the commits of that cause's device count too.
func (in *Intake) freeToSendFor(device string) time.Duration {
	free := CauseLimit
	var visited []string
	for device != "" && !slices.Contains(visited, device) {
		visited = append(visited, device)
		if mark := in.lastCommits[device]; mark != nil {
			free = min(free, mark.age())
		}
		q := in.queueOf(xsiviews.Stream{Device: device})
		if q == nil {
			break
		}
		device = in.views.MissingCause(device, q.events[0].Data)
	}
	return free
}
