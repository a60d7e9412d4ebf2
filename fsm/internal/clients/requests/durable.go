package requests

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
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

	resendMS   = 500          // pause before a selection is sent again
	defaultsMS = state.Second // of the reply time, at most, is kept for the default route
)

// openDurable opens the durable dialogue of a queued call. Drivers repeat the fact after every snapshot.
func (t *Routes) openDurable(l *fsmpb.Link, q *fsmpb.RouteRequested) {
	r := &fsmpb.Route{
		Switch: l.Switch, Device: t.DeviceID(l.Switch, q.Device), SwitchRoute: q.SwitchRoute, Durable: true,
		Call: t.calls.Resolve(l.Name, q.Call.GetCall()), Current: t.resolveParty(l.Switch, q.Current), WaitMs: t.replyTime(q.ReplyTimeoutMs),
	}
	if _, open := t.bySwitchRoute(l, q.SwitchRoute); open || !state.ValidName(q.SwitchRoute) || !t.queued(r) {
		return
	}
	for _, earlier := range state.OfSwitch(t.Routes.Values(), l.Switch) {
		if earlier.Durable && earlier.Device == r.Device && t.calls.Successor(earlier.Call) == r.Call {
			t.finish(earlier) // the call left and came back unseen
		}
	}
	if c := t.Calls.At(r.Call); c.Data.GetNamed() == nil && q.Data.GetNamed() != nil { // a snapshot found it
		t.calls.AttachData(r.Call, q.Data)
	}
	t.Counters.Route++
	r.Id, r.ReplyDueMs = t.Counters.Route, t.TimeMS+r.WaitMs
	t.offer(r, reasonTimeout)
}

func (t *Routes) queued(r *fsmpb.Route) bool {
	return state.ConnOf(t.Calls.At(t.calls.Successor(r.Call)), r.Device).GetState() == fsmpb.ConnectionState_QUEUED_STATE
}

// offer is askNext for a durable dialogue. The caller owns r.
func (t *Routes) offer(r *fsmpb.Route, why string) {
	if r.DueMs == 0 { // the reply time was suspended
		r.ReplyDueMs = t.TimeMS + r.WaitMs
	}
	r.Call = t.calls.Successor(r.Call)
	c := t.Calls.At(r.Call)
	r.Calling, r.Data, r.Registration = callmodel.CallingOf(c), callmodel.AttachedData(c), 0
	point, _ := t.DeviceByID(r.Switch, r.Device)
	switch next := t.routersLeft(r); {
	case t.TimeMS >= defaultRouteDue(r):
		t.selectDefault(r, why)
	case len(next) > 0:
		r.Registration, r.Tried = next[0].Id, append(slices.Clone(r.Tried), next[0].Id)
		t.ask(r, next[0].Session, t.shareOf(r, len(next)))
	case t.awaitsRouter(r):
		r.DueMs = defaultRouteDue(r)
		t.put(r)
	case len(r.Tried) > 0, t.DefaultRoute(point) != "":
		t.selectDefault(r, why)
	default: // Holdline does not route here, unless a router registers
		r.DueMs = 0
		t.put(r)
	}
}

// defaultRouteDue is when the default route must be taken.
func defaultRouteDue(r *fsmpb.Route) int64 { return r.ReplyDueMs - min(r.WaitMs/4, defaultsMS) }

// shareOf is the deadline of the first of several routers.
func (t *Routes) shareOf(r *fsmpb.Route, routers int) int64 {
	return t.TimeMS + max((defaultRouteDue(r)-t.TimeMS)/int64(routers), 1)
}

// awaitsRouter reports whether a router of the route point has a session but no connection.
func (t *Routes) awaitsRouter(r *fsmpb.Route) bool {
	return state.Any(t.Registrations.Values(), func(g *fsmpb.RouteRegistration) bool {
		return serves(g, r) && (g.Pending || t.Sessions.At(g.Session).GetAttachment() != g.Attachment)
	})
}

// routerAvailable offers a router that has registered or reconnected the calls that no router has, and
// again those that it had: the request may have been lost with its connection.
func (t *Routes) routerAvailable(g *fsmpb.RouteRegistration) {
	for _, r := range state.OfSwitch(t.Routes.Values(), g.Switch) {
		if !r.Durable || r.Selected || r.Registration != 0 && r.Registration != g.Id {
			continue
		}
		r = proto.CloneOf(r)
		r.Tried = slices.DeleteFunc(r.Tried, func(id uint64) bool { return id == g.Id })
		if slices.ContainsFunc(t.routersLeft(r), func(x *fsmpb.RouteRegistration) bool { return x.Id == g.Id }) {
			t.offer(r, reasonTimeout)
		}
	}
}

// TreatmentChanged suspends a router's reply time while a treatment plays, and starts it again afterwards.
func (t *Routes) TreatmentChanged(c *fsmpb.Call, device string, playing bool) {
	for _, r := range state.OfSwitch(t.Routes.Values(), c.Switch) {
		waitsHere := r.Durable && !r.Selected && r.Device == device && t.calls.Successor(r.Call) == c.Id
		if unrouted := r.Registration == 0 && r.DueMs == 0; !waitsHere || unrouted {
			continue
		}
		r = proto.CloneOf(r)
		r.ReplyDueMs = t.TimeMS + r.WaitMs
		if r.DueMs = t.shareOf(r, len(t.routersLeft(r))+1); playing && r.Registration != 0 {
			r.DueMs = 0
		}
		t.put(r)
	}
}

// send commits a dialogue's selection as an intent, with the call's data. The caller owns r.
func (t *Routes) send(r *fsmpb.Route) {
	q := proto.CloneOf(r.Selection)
	q.Device, q.SwitchRoute, q.Data = r.Device, r.SwitchRoute, callmodel.AttachedData(t.Calls.At(t.calls.Successor(r.Call)))
	r.Selected, r.DueMs = true, 0
	r.Intent = t.intents.Add(&fsmpb.Intent{Switch: r.Switch, Request: q, Route: r.Id}, 0)
	t.put(r)
}

// resend replaces a selection that an earlier epoch left without an outcome.
func (t *Routes) resend(r *fsmpb.Route) {
	if i, ok := t.Intents.Get(r.Intent); ok && t.intents.orphaned(i) {
		t.intents.Drop(i.Id)
		t.send(proto.CloneOf(r))
	}
}

// selectionSettled applies the outcome of a dialogue's selection.
func (t *Routes) selectionSettled(i *fsmpb.Intent, result fsmpb.OutcomeResult, category, value string) {
	r, ok := t.Routes.Get(i.Route)
	if !ok || r.Intent != i.Id {
		return
	}
	r = proto.CloneOf(r)
	r.Intent = 0
	switch refused := result == fsmpb.OutcomeResult_REFUSED && category == operationError; {
	case result == fsmpb.OutcomeResult_DONE, refused && (value == LeftRoutePoint || r.Selection.Service == fsmpb.Service_ROUTE_END):
		t.put(r)
	case refused:
		t.retry(r)
	default:
		r.DueMs = t.TimeMS + resendMS
		t.put(r)
	}
}

// retry asks for another destination, because the selected one did not take the call.
func (t *Routes) retry(r *fsmpb.Route) {
	t.intents.Drop(r.Intent)
	r.Intent = 0
	if g, ok := t.Registrations.Get(r.Registration); r.Registration != 0 && (!ok || t.Sessions.At(g.Session).GetAttachment() != g.Attachment) {
		r.Selected, r.DueMs = false, 0
		t.offer(r, reasonTimeout)
		return
	}
	t.reroute(r, r.WaitMs)
}

// reported applies a driver's report on a durable dialogue.
func (t *Routes) reported(r *fsmpb.Route, e *fsmpb.RouteEnded) {
	switch r = proto.CloneOf(r); {
	case e.Offered && t.Level >= state.LevelOfferedCalls:
		t.suspend(r)
	case e.Reroute:
		t.bounced(r)
	case !e.IsUsed:
		t.emitOver(r, &fsmpb.RouteOver{Reason: e.Reason})
		t.Drop(r.Id)
	case !r.Used:
		if r.Used = true; r.Selected && r.Selection.GetOn() {
			t.emitOver(r, &fsmpb.RouteOver{Used: e.Used, IsUsed: true})
		}
		t.put(r)
	}
}

// suspend stops a dialogue's timers and repetitions while its call rings at an agent. The caller owns r.
func (t *Routes) suspend(r *fsmpb.Route) {
	if !r.Selected {
		r.Selection = nil // a DeflectCall or another application has offered the call
	}
	t.intents.Drop(r.Intent)
	r.Selected, r.Offered, r.Intent, r.DueMs = true, true, 0, 0
	t.put(r)
}

// bounced resumes the dialogue of a call that its destination did not take. The caller owns r.
func (t *Routes) bounced(r *fsmpb.Route) {
	deflected := r.Offered && r.Selection == nil
	switch r.Offered = false; {
	case deflected && r.Registration == 0: // no destination of this dialogue has failed
		r.Selected = false
		t.offer(r, reasonTimeout)
	case r.Selected:
		t.retry(r)
	}
}

// awaitsDeflection postpones a dialogue's deadline while a DeflectCall of its call has no outcome.
func (t *Routes) awaitsDeflection(r *fsmpb.Route) bool {
	deflects := func(i *fsmpb.Intent) bool {
		x := i.Request.GetFirst()
		return i.Request.GetService() == fsmpb.Service_DEFLECT_CALL && x.GetDevice() == r.Device && t.calls.Successor(x.GetCall()) == t.calls.Successor(r.Call)
	}
	if t.Level < state.LevelOfferedCalls || !r.Durable || !state.Any(t.Intents.Values(), deflects) {
		return false
	}
	r = proto.CloneOf(r)
	r.DueMs = t.TimeMS + resendMS
	t.put(r)
	return true
}

// Dequeued notes that a connection left the queued state, so that EndDequeued has work to do.
func (t *Routes) Dequeued() { t.dequeued = true }

// EndDequeued ends the durable dialogues whose calls have left their route points. It runs after a
// command, when a call that merged can be followed to its successor.
func (t *Routes) EndDequeued() {
	if !t.dequeued {
		return
	}
	t.dequeued = false
	for _, r := range slices.Collect(t.Routes.Values()) {
		if r.Durable && !t.queued(r) {
			t.finish(r)
		}
	}
}

func (t *Routes) finish(r *fsmpb.Route) {
	over := &fsmpb.RouteOver{}
	if !r.Used {
		over.Reason = reasonLeft
	}
	t.emitOver(r, over)
	t.Drop(r.Id)
}
