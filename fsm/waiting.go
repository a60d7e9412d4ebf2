package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Durable routing dialogues. Asterisk and BroadWorks hold a caller at a route point whatever
// becomes of the link, so such a dialogue lasts exactly as long as the route point's queued
// connection. It survives a failover, waits for a router that is reconnecting, and repeats a
// selection whose outcome is unknown. The driver makes that repetition harmless.

const (
	// reasonLeft ends the dialogue of a caller who hung up, or whom the switch has lost.
	reasonLeft = "operation/invalidCallID"
	// LeftRoutePoint is the operation error with which a driver refuses to move a caller who no
	// longer waits.
	LeftRoutePoint = "invalidRouteingCrossRefID"

	resendMS   = 500    // pause before a selection is sent again
	defaultsMS = second // of the reply time, at most, is kept for the default route
)

// waiting opens the durable dialogue of a queued call. Drivers repeat the fact after every snapshot.
func (t routes) waiting(l *Link, q *fsmpb.RouteRequested) {
	r := &Route{
		Switch: l.Switch, Device: t.DeviceID(l.Switch, q.Device), SwitchRoute: q.SwitchRoute, Durable: true,
		Call: t.calls.ours(l.Name, q.Call.GetCall()), Current: t.ourParty(l.Switch, q.Current), WaitMs: t.replyTime(q.ReplyTimeoutMs),
	}
	if _, open := t.named(l, q.SwitchRoute); open || !goodName(q.SwitchRoute) || !t.queued(r) {
		return
	}
	for _, earlier := range ofSwitch(t.Routes(), l.Switch) {
		if earlier.Durable && earlier.Device == r.Device && t.calls.became(earlier.Call) == r.Call {
			t.finish(earlier) // the call left and came back unseen
		}
	}
	if c := t.calls.at(r.Call); c.Data.GetNamed() == nil && q.Data.GetNamed() != nil { // a snapshot found it
		t.calls.attach(r.Call, q.Data)
	}
	t.counters.Route++
	r.Id, r.ReplyDueMs = t.counters.Route, t.timeMS+r.WaitMs
	t.offer(r, reasonTimeout)
}

func (t routes) queued(r *Route) bool {
	return connOf(t.calls.at(t.calls.became(r.Call)), r.Device).GetState() == fsmpb.ConnectionState_QUEUED_STATE
}

// offer is askNext for a durable dialogue. The caller owns r.
func (t routes) offer(r *Route, why string) {
	if r.DueMs == 0 { // the reply time was suspended
		r.ReplyDueMs = t.timeMS + r.WaitMs
	}
	r.Call = t.calls.became(r.Call)
	c := t.calls.at(r.Call)
	r.Calling, r.Data, r.Registration = CallingOf(c), attachedTo(c), 0
	point, _ := t.devices.find(r.Switch, r.Device)
	switch next := t.routersLeft(r); {
	case t.timeMS >= lastChance(r):
		t.byDefault(r, why)
	case len(next) > 0:
		r.Registration, r.Tried = next[0].Id, append(slices.Clone(r.Tried), next[0].Id)
		t.ask(r, next[0].Session, t.shareOf(r, len(next)))
	case t.awaitsRouter(r):
		r.DueMs = lastChance(r)
		t.put(r)
	case len(r.Tried) > 0, t.firstRoutable(point) != "":
		t.byDefault(r, why)
	default: // Holdline does not route here, unless a router registers
		r.DueMs = 0
		t.put(r)
	}
}

// lastChance is when the default route must be taken.
func lastChance(r *Route) int64 { return r.ReplyDueMs - min(r.WaitMs/4, defaultsMS) }

// shareOf is the deadline of the first of some routers.
func (t routes) shareOf(r *Route, routers int) int64 {
	return t.timeMS + max((lastChance(r)-t.timeMS)/int64(routers), 1)
}

// awaitsRouter reports whether a router of the route point has a session but no connection.
func (t routes) awaitsRouter(r *Route) bool {
	return hasAny(t.Registrations(), func(g *RouteRegistration) bool {
		return g.Switch == r.Switch && (g.Device == "" || g.Device == r.Device) &&
			(g.Pending || t.sessions.at(g.Session).GetAttachment() != g.Attachment)
	})
}

// arrived offers a router that has registered or reconnected the calls that no router has, and
// again those that it had: the request may have been lost with its connection.
func (t routes) arrived(g *RouteRegistration) {
	for _, r := range ofSwitch(t.Routes(), g.Switch) {
		if !r.Durable || r.Selected || r.Registration != 0 && r.Registration != g.Id {
			continue
		}
		r = proto.CloneOf(r)
		r.Tried = slices.DeleteFunc(r.Tried, func(id uint64) bool { return id == g.Id })
		if slices.ContainsFunc(t.routersLeft(r), func(x *RouteRegistration) bool { return x.Id == g.Id }) {
			t.offer(r, reasonTimeout)
		}
	}
}

// treated suspends a router's reply time while a treatment plays, and starts it again afterwards.
func (t routes) treated(c *Call, device string, playing bool) {
	for _, r := range ofSwitch(t.Routes(), c.Switch) {
		if !r.Durable || r.Selected || r.Device != device || t.calls.became(r.Call) != c.Id || r.Registration == 0 && r.DueMs == 0 {
			continue
		}
		r = proto.CloneOf(r)
		r.ReplyDueMs = t.timeMS + r.WaitMs
		if r.DueMs = t.shareOf(r, len(t.routersLeft(r))+1); playing && r.Registration != 0 {
			r.DueMs = 0
		}
		t.put(r)
	}
}

// send commits a dialogue's selection as an intent, with the call's data. The caller owns r.
func (t routes) send(r *Route) {
	q := proto.CloneOf(r.Selection)
	q.Device, q.SwitchRoute, q.Data = r.Device, r.SwitchRoute, attachedTo(t.calls.at(t.calls.became(r.Call)))
	r.Selected, r.DueMs = true, 0
	r.Intent = t.intents.add(&Intent{Switch: r.Switch, Request: q, Route: r.Id}, 0)
	t.put(r)
}

// resend replaces a selection that an earlier epoch left without an outcome.
func (t routes) resend(r *Route) {
	if i, ok := t.intents.get(r.Intent); ok && t.intents.orphaned(i) {
		t.intents.forget(i.Id)
		t.send(proto.CloneOf(r))
	}
}

// sent takes the outcome of a dialogue's selection.
func (t routes) sent(i *Intent, result fsmpb.OutcomeResult, category, value string) {
	r, ok := t.routes.get(i.Route)
	if !ok || r.Intent != i.Id {
		return
	}
	r = proto.CloneOf(r)
	r.Intent = 0
	switch refused := result == fsmpb.OutcomeResult_REFUSED && category == operationError; {
	case result == fsmpb.OutcomeResult_DONE, refused && (value == LeftRoutePoint || r.Selection.Service == fsmpb.Service_ROUTE_END):
		t.put(r)
	case refused:
		t.again(r)
	default:
		r.DueMs = t.timeMS + resendMS
		t.put(r)
	}
}

// again asks for another destination, because the selected one did not take the call.
func (t routes) again(r *Route) {
	t.intents.forget(r.Intent)
	r.Intent = 0
	if g, ok := t.registrations.get(r.Registration); r.Registration != 0 && (!ok || t.sessions.at(g.Session).GetAttachment() != g.Attachment) {
		r.Selected, r.DueMs = false, 0
		t.offer(r, reasonTimeout)
		return
	}
	t.reroute(r, r.WaitMs)
}

// reported takes what a driver reports of a durable dialogue.
func (t routes) reported(r *Route, e *fsmpb.RouteEnded) {
	switch r = proto.CloneOf(r); {
	case e.Reroute:
		if r.Selected {
			t.again(r)
		}
	case !e.IsUsed:
		t.tellOver(r, &fsmpb.RouteOver{Reason: e.Reason})
		t.drop(r.Id)
	case !r.Used:
		if r.Used = true; r.Selected && r.Selection.GetOn() {
			t.tellOver(r, &fsmpb.RouteOver{Used: e.Used, IsUsed: true})
		}
		t.put(r)
	}
}

// follow ends the durable dialogues whose calls have left their route points. It runs after a
// command, when a call that merged can be followed to its successor.
func (t routes) follow() {
	if !t.dequeued {
		return
	}
	t.dequeued = false
	for _, r := range slices.Collect(t.Routes()) {
		if r.Durable && !t.queued(r) {
			t.finish(r)
		}
	}
}

func (t routes) finish(r *Route) {
	over := &fsmpb.RouteOver{}
	if !r.Used {
		over.Reason = reasonLeft
	}
	t.tellOver(r, over)
	t.drop(r.Id)
}
