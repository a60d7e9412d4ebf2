package xsilink

import (
	"cmp"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/xsi"
)

// The events of a node's own subscriptions are acknowledged and in order before they reach the inbox. They only
// get the numbers that follow the state's, and wait for their causes as all events do.
//
// A claim maps minutes of backlog at once. If one user's event waited even briefly, the other users' later events
// would overtake it. Its wait is therefore measured by the times of arrival, which repeats the order of a node
// that has led all along.

// age returns how long an event has waited.
func (i *inbox) age(a arrival) time.Duration {
	if i.feedAt.IsZero() {
		return time.Since(a.at)
	}
	return i.feedAt.Sub(a.at)
}

// mayBeRedelivered is false for an event of a standby's backlog, whose order no failover has disturbed.
func (i *inbox) mayBeRedelivered(a arrival) bool {
	return !i.readsOwnSet || i.ledAt.Sub(a.at) < causeWait
}

// setFeedTime sets feedAt, and maps the events whose wait has ended by then.
func (i *inbox) setFeedTime(at time.Time) {
	if !i.feedAt.IsZero() {
		i.endWaitsBefore(cmp.Or(at, time.Now()))
	}
	i.feedAt = at
	if i.Err() == nil {
		i.unblock()
	}
}

// endWaitsBefore stops feedAt at the end of each wait, so that the older of two waiting events is mapped first.
func (i *inbox) endWaitsBefore(limit time.Time) {
	for i.Err() == nil {
		next := limit
		for _, b := range i.blocked {
			end := b.order.waiting[b.order.next()].at.Add(causeWait)
			if end.After(i.feedAt) && end.Before(next) {
				next = end
			}
		}
		if next.Equal(limit) {
			return
		}
		i.feedAt = next
		i.unblock()
	}
}

// readFeed maps a feed's events until the connection ends.
func (i *inbox) readFeed(feed *ownset.Feed) {
	for {
		for items := feed.Take(); len(items) > 0; items = feed.Take() {
			for _, item := range items {
				i.Hear(func() { i.enterItem(item) })
			}
		}
		i.InTurn(func() { i.setFeedTime(time.Time{}) })
		select {
		case <-feed.Ready():
		case <-i.Done():
			return
		}
	}
}

func (i *inbox) enterItem(item ownset.Item) {
	if i.Sink == nil || i.Err() != nil {
		return
	}
	device := item.Device
	switch item.Kind {
	case ownset.Event:
		i.setFeedTime(item.At)
		if i.subs.isTarget(device, item.User) {
			i.enterOwn(item)
		}
	case ownset.Fence:
		if o := i.orders[device]; o == nil || len(o.waiting) == 0 { // otherwise the standby asks again
			i.Tell(ownset.FenceFact(item.Round, device))
		}
	case ownset.Start:
		i.breakCover(device)
	case ownset.Gap:
		i.odd("gap")
		i.log.Warn("events are missing: requesting a snapshot", "device", device, "reason", item.Reason)
		i.reportGap(device, item.Reason)
	case ownset.NewCount:
		i.reportGap(device, "event sequence numbers restarted")
		if failover := i.noteSign(device, signAnew, "event sequence numbers restarted"); failover != nil {
			i.views.markOld()
			i.Tell(failover)
		}
	case ownset.End:
		i.breakCover(device)
		i.subs.adopt(device) // so that a monitor which has yet to start subscribes again
		if i.subs.is(device, ownPrefix+item.User) {
			i.subs.ended(device)
		}
	}
}

// breakCover maps a device's waiting events, and marks that the next ones do not continue them.
func (i *inbox) breakCover(device string) {
	if o := i.orders[device]; o != nil {
		i.drain(device, o)
	}
	i.Tell(ownset.BreakFact(device))
}

func (i *inbox) reportGap(device, reason string) {
	i.breakCover(device)
	i.views.noteGap(device)
	i.Tell(driver.MissedFact(device, reason))
}

// enterOwn numbers an event, and maps it once its cause has come.
func (i *inbox) enterOwn(item ownset.Item) {
	o := i.ownOrder(item.Device, ownPrefix+item.User)
	n := (o.last+uint32(len(o.waiting)))%lastNumber + 1
	event := &xsi.SubscriptionEvent{
		EventID: item.Event.EventID, SequenceNumber: int(n), SubscriptionID: o.subscription, TargetID: item.User, Data: item.Event.Data,
	}
	o.waiting[n] = arrival{event: event, at: item.At, ordinal: i.Last()}
	i.noteVisit(item.Device, o, n)
	i.advance(item.Device, o)
}

// ownOrder returns a device's order. One that the notes lack goes on from the state's last number.
func (i *inbox) ownOrder(device, subscription string) *ordering {
	old := i.orders[device]
	if old != nil && old.subscription == subscription {
		return old
	}
	if old != nil {
		i.drain(device, old)
	}
	o := newOrdering(device, subscription, i.o.State.Last(device).Sequence)
	i.orders[device] = o
	return o
}
