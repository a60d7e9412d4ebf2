package requests

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Some switches need no registration: they send a route request to each association that monitors the route
// point. The relay does the same for its clients, and the first response counts. The cluster never ends such
// a dialogue at the switch by itself, because another of the switch's clients may be routing the call.

// goesToMonitors is false if a router or a default route has taken charge of the route point.
func (t *Routes) goesToMonitors(r *fsmpb.Route, q *fsmpb.RouteRequested) bool {
	if t.Level < state.LevelMonitorRoutes || !q.Unregistered || r.Verbatim == nil {
		return false
	}
	point, _ := t.DeviceByID(r.Switch, r.Device)
	return len(t.routersLeft(r)) == 0 && t.DefaultRoute(point) == ""
}

// askMonitors emits the request for each session that monitors the route point.
func (t *Routes) askMonitors(r *fsmpb.Route, q *fsmpb.RouteRequested) {
	if q.ReplyTimeoutMs > 0 && t.isOverdue(q) {
		return
	}
	for m := range t.MonitorsOn(r.Switch, r.Device) {
		r.Monitoring = append(r.Monitoring, m.Session)
	}
	if len(r.Monitoring) == 0 {
		return
	}
	slices.Sort(r.Monitoring)
	r.Monitoring = slices.Compact(r.Monitoring)
	r.DueMs = r.ReplyDueMs
	t.put(r)
	for _, session := range r.Monitoring {
		t.Emit(&fsmpb.Record{Switch: r.Switch, Kind: &fsmpb.Record_Route{Route: &fsmpb.RouteAsked{Route: r, Session: session}}})
	}
}

func (t *Routes) emitToMonitors(r *fsmpb.Route, over *fsmpb.RouteOver) {
	for _, session := range r.Monitoring {
		own := proto.CloneOf(over)
		own.Route, own.Session, own.Monitored = r.Id, session, r.Device
		t.Emit(&fsmpb.Record{Switch: r.Switch, Kind: &fsmpb.Record_RouteOver{RouteOver: own}})
	}
}

// keepWhileCallWaits handles the dialogue's deadline. A client may play treatments for minutes before it selects.
func (t *Routes) keepWhileCallWaits(r *fsmpb.Route) {
	waits := slices.ContainsFunc(r.Verbatim.GetIds(), func(call uint64) bool {
		part := state.PartIn(t.RelayedCalls.At(call), r.Device)
		return part != nil && part.State != fsmpb.ConnectionState_NULL
	})
	if !waits {
		t.Drop(r.Id)
		return
	}
	r.DueMs = t.TimeMS + t.Settings.RouteMs
	t.put(r)
}
