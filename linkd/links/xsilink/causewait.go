package xsilink

import (
	"slices"
	"sync/atomic"
	"time"
)

// The limits of an effect's wait for its cause. The cause may never come, as when two phones ring at once.
const (
	causeWait    = 50 * time.Millisecond // from when the server is free to send the cause
	failoverWait = time.Second           // from the claim, while events are redelivered; less than gapWait
	causeLimit   = 5 * time.Second       // from when the effect could have been committed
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

// blocked is a subscription whose next event waits for its cause.
type blocked struct {
	device string
	order  *ordering
}

// advance maps a subscription's events that are next in number, up to one that must wait for its cause.
// That may unblock other subscriptions.
func (i *inbox) advance(device string, o *ordering) {
	i.blocked = slices.DeleteFunc(i.blocked, func(b blocked) bool { return b.order == o })
	i.blocked = slices.Insert(i.blocked, 0, blocked{device, o})
	i.unblock()
}

// unblock maps waiting events until all that remain lack their cause or a predecessor.
func (i *inbox) unblock() {
	for n := 0; n < len(i.blocked) && i.Sink != nil; {
		b := i.blocked[n]
		a, ok := b.order.waiting[b.order.next()]
		switch {
		case !ok || i.orders[b.order.key] != b.order:
			i.blocked = slices.Delete(i.blocked, n, n+1)
		case i.visits.delay(b.device, a.event), i.waitsForCause(b, a):
			n++
		default:
			i.mapNext(b.device, b.order)
			n = 0
		}
	}
}

// waitsForCause reports whether an event must still wait, and then makes sure that the wait ends.
func (i *inbox) waitsForCause(b blocked, a arrival) bool {
	source := i.views.missingCause(b.device, a.event.Data)
	if source == "" {
		return false
	}
	if a.blockedAt == nil {
		a.blockedAt = new(commitMark)
		i.Sink.Settled(a.blockedAt.settle)
	}
	left := causeWait - min(i.age(a), i.freeToSendFor(source))
	left = min(left, causeLimit-a.blockedAt.age())
	if i.mayBeRedelivered(a) {
		left = max(left, failoverWait-time.Since(i.ledAt))
	}
	if left <= 0 {
		return false
	}
	if now := time.Now(); !a.recheckAt.After(now) {
		a.recheckAt = now.Add(left)
		b.order.waiting[b.order.next()] = a
		i.unblockAfter(left)
	}
	return true
}

func (i *inbox) unblockAfter(wait time.Duration) {
	i.Go(func() {
		if i.Pause(wait) {
			i.InTurn(i.unblock)
		}
	})
}

// freeToSendFor returns how long no commit has delayed a device's next event, up to causeLimit.
// The server may hold that event until the previous one is acknowledged, which takes a commit.
// If the previous one waits for its own cause, the commits of that cause's device count too.
func (i *inbox) freeToSendFor(device string) time.Duration {
	free := causeLimit
	var visited []string
	for device != "" && !slices.Contains(visited, device) {
		visited = append(visited, device)
		o := i.orders[device]
		if o == nil {
			break
		}
		if o.mapped != nil {
			free = min(free, o.mapped.age())
		}
		next, arrived := o.waiting[o.next()]
		if !arrived {
			break
		}
		device = i.views.missingCause(device, next.event.Data)
	}
	return free
}
