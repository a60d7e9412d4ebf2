package xsiintake

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
)

// The limits of an effect's wait for its cause. The cause may never come, as when two phones ring at once.
const (
	CauseWait    = 50 * time.Millisecond // from when the server is free to send the cause
	CertainWait  = 2 * time.Second       // for a cause that is xsiviews.Certain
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

// queue has the events of a stream that are in order, but not mapped yet. The Intake lists it unless it is empty.
type queue struct {
	stream xsiviews.Stream
	events []*Event
}

// queueOf returns nil if a stream has no waiting event.
func (in *Intake) queueOf(s xsiviews.Stream) *queue { return in.queues[s] }

// enqueue appends an event to its queue, which Unblock then examines first.
func (in *Intake) enqueue(e *Event) {
	q := in.queueOf(e.Stream)
	if q == nil {
		q = &queue{stream: e.Stream}
	}
	q.events = append(q.events, e)
	in.unlist(q)
	in.blocked = slices.Insert(in.blocked, 0, q)
	in.queues[q.stream] = q
}

func (in *Intake) unlist(q *queue) {
	in.blocked = slices.DeleteFunc(in.blocked, func(other *queue) bool { return other == q })
	delete(in.queues, q.stream)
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
		in.giveUpCauses(q.events[0])
		in.mapFirst(q)
		i = 0 // it may be the cause of any other
	}
}

// waitsForCause reports whether an event must still wait, and then makes sure that the wait ends.
func (in *Intake) waitsForCause(e *Event) bool {
	cause, certainty := in.awaitedCause(e)
	if certainty < xsiviews.Possible {
		return false
	}
	if e.blockedAt == nil {
		e.blockedAt = in.markCommit()
	}
	left := CauseWait - min(in.age(e)-in.lagOfCauses(e), in.freeToSendFor(cause))
	if certainty == xsiviews.Certain {
		left = max(left, in.certainWaitLeft(e, cause))
	}
	left = min(left, CauseLimit-e.blockedAt.age())
	if !e.Undisturbed {
		left = max(left, FailoverWait-time.Since(in.claimedAt))
	}
	if left <= 0 {
		return false
	}
	now := time.Now()
	isTimed := e.recheckAt.After(now) && !e.recheckAt.After(now.Add(left))
	if !isTimed && in.replayAt.IsZero() { // EndReplay examines it again
		e.recheckAt = now.Add(left)
		in.unblockAfter(left)
	}
	return true
}

func (in *Intake) markCommit() *commitMark {
	mark := new(commitMark)
	in.conn.Sink.AfterApplied(mark.settle)
	return mark
}

// awaitedCause updates the causes of a stream's next event, and returns the device of the most certain one.
func (in *Intake) awaitedCause(e *Event) (device string, certainty xsiviews.Certainty) {
	device, certainty = mostCertain(e.causes)
	if certainty < xsiviews.Certain { // otherwise no other cause can prolong the wait
		e.causes = in.views.MissingCauses(e.Device, e.Data)
		device, certainty = mostCertain(e.causes)
	}
	return device, certainty
}

func mostCertain(causes []xsiviews.Cause) (device string, highest xsiviews.Certainty) {
	for _, c := range causes {
		if certainty := c.Certainty(); certainty > highest {
			device, highest = c.Device, certainty
		}
	}
	return device, highest
}

// certainWaitLeft returns how long an event may still wait for a device's certain cause. A stalled commit can delay
// that cause, so the wait begins with the commit of the facts before the event.
func (in *Intake) certainWaitLeft(e *Event, cause string) time.Duration {
	waited := in.age(e)
	if e.queuedAt != nil {
		waited = min(waited, e.queuedAt.age())
	}
	switch {
	case in.awaitsItself(e):
		return 0
	case waited >= CertainWait && in.HasWaiting(xsiviews.Stream{Device: cause}): // the cause may be among those events
		return CauseLimit - waited
	}
	return CertainWait - waited
}

// awaitsItself reports whether the certain causes of some devices' next events form a cycle with an event. That
// happens if the server ends a call, and reports a remote release to both users.
func (in *Intake) awaitsItself(e *Event) bool {
	next := e
	for range in.blocked {
		device, certainty := in.awaitedCause(next)
		q := in.queueOf(xsiviews.Stream{Device: device})
		if certainty != xsiviews.Certain || q == nil {
			return false
		}
		if next = q.events[0]; next == e {
			return true
		}
	}
	return false
}

func (in *Intake) unblockAfter(wait time.Duration) {
	in.conn.After(wait, func() { in.conn.WithEventLock(in.Unblock) })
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
		device, _ = in.awaitedCause(q.events[0])
	}
	return free
}
