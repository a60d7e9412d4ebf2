package anchor

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxOpenRoutes bounds the requests of one route point. The oldest are dropped first.
const maxOpenRoutes = 1024

// openRoutes has the route requests whose calls still wait, by route point. A standby receives them if the
// switch sends them to all monitors. The previous link's dialogues end at a claim, and these replace them.
type openRoutes map[string][]event

func (o *openRoutes) open(e event) {
	if *o == nil {
		*o = make(openRoutes)
	}
	point := e.fact.GetRouteRequested().Device
	kept := slices.DeleteFunc((*o)[point], hasTimedOut)
	kept = append(kept, e)
	(*o)[point] = kept[max(0, len(kept)-maxOpenRoutes):]
}

func hasTimedOut(e event) bool {
	timeout := time.Duration(e.fact.GetRouteRequested().ReplyTimeoutMs) * time.Millisecond
	return timeout > 0 && time.Since(e.At) >= timeout
}

// noteProgress takes a later message of a dialogue.
func (o openRoutes) noteProgress(end *fsmpb.RouteEnded) {
	if end.Reroute {
		return
	}
	for point := range o {
		o.close(point, func(q *fsmpb.RouteRequested) bool { return q.SwitchRoute == end.SwitchRoute })
	}
}

// noteEvent takes a device's event. A dialogue that another association has decided need not end with a message.
func (o openRoutes) noteEvent(e *fsmpb.CallEvent, device string) {
	waits := e.GetLocal() == fsmpb.ConnectionState_QUEUED_STATE || e.GetLocal() == fsmpb.ConnectionState_ALERTING
	if waits && e.GetType() != fsmpb.EventType_CALL_CLEARED && e.Subject.GetDevice() != device {
		return // it concerns another party, such as an announcement port
	}
	switch e.GetType() {
	case fsmpb.EventType_DIVERTED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_CALL_CLEARED:
		o.close(device, func(q *fsmpb.RouteRequested) bool { return q.Call == nil || q.Call.Call == e.Subject.GetCall() })
	}
}

func (o openRoutes) close(point string, hasEnded func(*fsmpb.RouteRequested) bool) {
	kept := slices.DeleteFunc(o[point], func(e event) bool { return hasEnded(e.fact.GetRouteRequested()) })
	if len(kept) == 0 {
		delete(o, point)
		return
	}
	o[point] = kept
}

// take removes and returns the requests that can still be answered.
func (o openRoutes) take() (all []event) {
	for _, requests := range o {
		all = append(all, requests...)
	}
	clear(o)
	return slices.DeleteFunc(all, hasTimedOut)
}
