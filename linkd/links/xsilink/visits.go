package xsilink

import (
	"slices"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// During an outage, an external call can visit several users in turn. The server redelivers their events
// in any order, and those of a later visit need not name an earlier one. For failoverWait after a failover,
// the first event of such a visit therefore waits for causeWait, and visits are mapped in the order of
// their start times.

// visit is the event with which a call arrives at a user or a queue.
type visit struct {
	device string
	began  xsi.Timestamp
	// offered is true if a subscribed queue offers the call. That queue's own visit comes first.
	offered bool
	// heldUntil ends the wait for earlier visits that have not arrived. It is zero if the events of a
	// subscribed queue or caller keep the call alive between its visits.
	heldUntil time.Time

	// The event waits in order under number, until it is mapped or dropped.
	order  *ordering
	number uint32
	event  string
}

func (v *visit) waits() bool { return v.order.holds(v.number, v.event) }

// visits has the visits of a failover's backlog by tracking ID, in the order of their arrival. It is nil at
// other times.
type visits map[string][]*visit

// expectBacklog begins to order visits.
func (i *inbox) expectBacklog() {
	i.visits = make(visits)
	i.Go(func() {
		if i.Pause(failoverWait) {
			i.InTurn(func() {
				i.visits = nil
				i.unblock()
			})
		}
	})
}

// noteVisit takes an event that has begun to wait under its number.
func (i *inbox) noteVisit(device string, o *ordering, number uint32) {
	if i.visits == nil || !i.mayBeRedelivered(o.waiting[number]) {
		return
	}
	event := o.waiting[number].event
	tracking, began := startOf(event.Data)
	switch event.Data.EventType() {
	case xsi.CallReceived, xsi.ACDCallAdded, xsi.RoutePointCallAdded:
	default:
		return
	}
	v := &visit{device: device, began: began, order: o, number: number, event: event.EventID}
	i.visits[tracking] = append(i.visits[tracking], v)
	e, atUser := event.Data.(*xsi.CallEvent)
	if !atUser || e.Call.Personality != xsi.Terminator {
		return
	}
	v.offered = e.Call.ACD != nil && i.subs.tells(i.device(e.Call.ACD.UserID))
	if !v.offered && !i.subs.tells(i.deviceOf(e.Call.RemoteParty)) {
		v.heldUntil = time.Now().Add(causeWait)
		i.unblockAfter(causeWait)
	}
}

// startOf returns an event's call, and when that arrived at the event's device.
func startOf(data xsi.EventData) (tracking string, began xsi.Timestamp) {
	switch e := data.(type) {
	case *xsi.CallEvent:
		return e.Call.ExtTrackingID, e.Call.StartTime
	case *xsi.QueueEvent:
		return e.Entry.ExtTrackingID, e.Entry.AddTime
	case *xsi.RoutePointEvent:
		return e.Entry.ExtTrackingID, e.Entry.AddTime
	}
	return "", 0
}

// delay reports whether a device's next event must wait for another visit of its call.
func (all visits) delay(device string, e *xsi.SubscriptionEvent) bool {
	tracking, _ := startOf(e.Data)
	ofCall := all[tracking]
	waitsElsewhere := func(v *visit) bool { return v.device != device && v.waits() }
	if typ := e.Data.EventType(); typ == xsi.ACDCallAbandoned || typ == xsi.RoutePointCallAbandoned {
		return slices.ContainsFunc(ofCall, waitsElsewhere) // no visit follows the end of the call
	}
	place := slices.IndexFunc(ofCall, func(v *visit) bool { return v.event == e.EventID })
	if place < 0 {
		return false
	}
	own := ofCall[place]
	for n, other := range ofCall {
		if waitsElsewhere(other) && other.precedes(own, n < place) {
			return true
		}
	}
	return time.Now().Before(own.heldUntil)
}

// precedes orders two visits of a call. Within a millisecond, their arrival decides.
func (v *visit) precedes(other *visit, arrivedFirst bool) bool {
	if v.began == other.began || v.began == 0 || other.began == 0 {
		return arrivedFirst && !v.offered
	}
	return v.began < other.began
}
