package xsiintake

import (
	"slices"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// During an outage, an external call can visit several users in turn. The server redelivers their events
// in any order, and those of a later visit need not name an earlier one. For FailoverWait after a failover,
// the first event of such a visit therefore waits for CauseWait, and visits are mapped in the order of
// their start times.

// visit is the event with which a call arrives at a user or a queue.
type visit struct {
	event *Event
	began xsi.Timestamp
	// offered is true if a subscribed queue offers the call. That queue's own visit comes first.
	offered bool
	// heldUntil ends the wait for earlier visits that have not arrived. It is zero if the events of a
	// subscribed queue or caller keep the call alive between its visits.
	heldUntil time.Time
}

// visits has the visits of a failover's backlog by tracking ID, in the order of their arrival. It is nil at
// other times.
type visits map[string][]*visit

// expectBacklog orders visits for FailoverWait.
func (in *Intake) expectBacklog() {
	in.visits = make(visits)
	in.conn.After(FailoverWait, func() {
		in.conn.WithEventLock(func() {
			in.visits = nil
			in.Unblock()
		})
	})
}

// noteVisit takes an event that has begun to wait.
func (in *Intake) noteVisit(e *Event) {
	if in.visits == nil || e.Undisturbed {
		return
	}
	switch e.Data.EventType() {
	case xsi.CallReceived, xsi.ACDCallAdded, xsi.RoutePointCallAdded:
	default:
		return
	}
	tracking, began := startOf(e.Data)
	v := &visit{event: e, began: began}
	in.visits[tracking] = append(in.visits[tracking], v)
	received, atUser := e.Data.(*xsi.CallEvent)
	if !atUser || received.Call.Personality != xsi.Terminator {
		return
	}
	call, users, subs := &received.Call, in.o.Users, in.o.Subs
	v.offered = call.ACD != nil && subs.Reports(users.Device(call.ACD.UserID))
	if !v.offered && !subs.Reports(users.DeviceOf(call.RemoteParty)) {
		v.heldUntil = time.Now().Add(CauseWait)
		in.unblockAfter(CauseWait)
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
func (all visits) delay(e *Event) bool {
	tracking, _ := startOf(e.Data)
	ofCall := all[tracking]
	waitsElsewhere := func(v *visit) bool { return v.event.Device != e.Device && v.event.phase == waiting }
	if typ := e.Data.EventType(); typ == xsi.ACDCallAbandoned || typ == xsi.RoutePointCallAbandoned {
		return slices.ContainsFunc(ofCall, waitsElsewhere) // no visit follows the end of the call
	}
	place := slices.IndexFunc(ofCall, func(v *visit) bool { return v.event == e })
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
