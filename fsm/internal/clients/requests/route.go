package requests

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A routing dialogue asks one router at a time, in the order of registration. The switch's reply
// time is divided so that every router and the default route get a turn.

const (
	reasonTimeout = "operation/routeingTimerExpired"
	reasonGone    = "operation/invalidRouteRegistrationCrossRefID"
	reasonLink    = "systemResourceAvailibility/networkOutOfService"
)

// Routes changes the open routing dialogues.
type Routes struct {
	*state.Txn
	table   state.Writer[uint64, *fsmpb.Route]
	calls   *callmodel.Calls
	relay   *streams.Relay
	intents *Intents

	dequeued bool // a connection left the queued state during this command
}

// Requested opens a dialogue.
func (t *Routes) Requested(l *fsmpb.Link, q *fsmpb.RouteRequested) {
	if t.OnTrial(l.Switch) { // a softswitch reports its callers without a registration
		return
	}
	if t.Level >= state.LevelControl && q.Durable {
		t.openDurable(l, q)
		return
	}
	if _, ok := t.bySwitchRoute(l, q.SwitchRoute); ok {
		return
	}
	t.Counters.Route++
	r := &fsmpb.Route{
		Id: t.Counters.Route, Switch: l.Switch, Device: t.PartyID(l.Switch, q.Device), SwitchRoute: q.SwitchRoute, Epoch: l.Epoch,
		Call: t.calls.Resolve(l.Name, q.Call.GetCall()), Calling: t.resolveParty(l.Switch, q.Calling), Current: t.resolveParty(l.Switch, q.Current), ReplyDueMs: t.TimeMS + t.replyTime(q.ReplyTimeoutMs),
	}
	if t.Switches.At(l.Switch).GetRanksCalls() && t.Calls.At(r.Call) == nil {
		r.Call = 0 // an earlier call has had this ID
	}
	if proto.Size(q.Data) <= int(t.Settings.CallDataBytes) {
		r.Data = q.Data
	} else {
		t.Counters.DataCut++
	}
	r.Verbatim = t.relay.Translate(false)
	if t.goesToMonitors(r, q) {
		t.askMonitors(r, q)
		return
	}
	if t.isOverdue(q) {
		t.selectDefault(r, reasonTimeout)
		return
	}
	t.askNext(r, reasonTimeout)
}

// isOverdue reports whether a request has waited for its commit beyond its reply time, as in a quorum
// loss. A router would reserve an agent for a call that has moved on.
func (t *Routes) isOverdue(q *fsmpb.RouteRequested) bool {
	if t.Level < state.LevelOverdueRoutes || t.ReceivedMS <= 0 {
		return false
	}
	return t.SteadyMS(t.TimeMS)-t.ReceivedMS >= t.replyTime(q.ReplyTimeoutMs)
}

// replyTime is the switch's reply time if it names one, or else the configured one.
func (t *Routes) replyTime(ms int32) int64 {
	if ms > 0 {
		return int64(ms)
	}
	return t.Settings.RouteMs
}

// resolveParty returns a party with its alias resolved.
func (t *Routes) resolveParty(sw string, p *fsmpb.Party) *fsmpb.Party {
	if p.GetKind() != fsmpb.Party_DEVICE {
		return p
	}
	p = proto.CloneOf(p)
	p.Id = t.PartyID(sw, p.Id)
	return p
}

// bySwitchRoute finds a dialogue by the switch's ID for it.
func (t *Routes) bySwitchRoute(l *fsmpb.Link, name string) (*fsmpb.Route, bool) {
	for _, r := range state.OfSwitch(t.Routes.Values(), l.Switch) {
		if (r.Durable || r.Epoch == l.Epoch) && r.SwitchRoute == name {
			return r, true
		}
	}
	return nil, false
}

// askNext asks the next router. Without one the cluster itself selects the
// configured default; failing that, it ends the dialogue and leaves the call to
// the switch. The caller owns r; why is the reason if the dialogue ends.
func (t *Routes) askNext(r *fsmpb.Route, why string) {
	if r.Durable {
		t.offer(r, why)
		return
	}
	r.Monitoring = nil
	next := t.routersLeft(r)
	if len(next) == 0 {
		t.selectDefault(r, why)
		return
	}
	// One share for each remaining router, and one for sending the default route.
	share := max(r.ReplyDueMs-t.TimeMS, 0) / int64(len(next)+1)
	r.Registration, r.Tried = next[0].Id, append(slices.Clone(r.Tried), next[0].Id)
	t.ask(r, next[0].Session, t.TimeMS+max(share, 1))
}

// ask stores a dialogue that waits for a router until due, and emits the RouteRequest.
func (t *Routes) ask(r *fsmpb.Route, session uint64, due int64) {
	r.DueMs = due
	t.put(r)
	t.Emit(&fsmpb.Record{Switch: r.Switch, Kind: &fsmpb.Record_Route{Route: &fsmpb.RouteAsked{Route: r, Session: session}}})
}

func (t *Routes) put(r *fsmpb.Route) {
	t.table.Put(r)
	if r.Durable && r.DueMs == 0 {
		t.ClearDeadline(fsmpb.DeadlineKind_ROUTE, state.Decimal(r.Id))
		return
	}
	t.SetDeadline(fsmpb.DeadlineKind_ROUTE, state.Decimal(r.Id), r.DueMs)
}

func (t *Routes) Drop(id uint64) {
	t.table.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_ROUTE, state.Decimal(id))
}

// serves reports whether a registration covers a dialogue's route point.
func serves(g *fsmpb.RouteRegistration, r *fsmpb.Route) bool {
	return g.Switch == r.Switch && (g.Device == "" || g.Device == r.Device)
}

// routersLeft lists the connected routers of a dialogue's route point that have not been asked yet.
func (t *Routes) routersLeft(r *fsmpb.Route) []*fsmpb.RouteRegistration {
	var left []*fsmpb.RouteRegistration
	point, _ := t.DeviceByID(r.Switch, r.Device)
	site := t.SiteOf(point)
	for g := range t.Registrations.Values() {
		s, ok := t.Sessions.Get(g.Session)
		connected := ok && !g.Pending && s.Attachment != 0 && s.Attachment == g.Attachment
		atSite := s.GetSite() == "" || s.GetSite() == site
		if connected && atSite && serves(g, r) && !slices.Contains(r.Tried, g.Id) {
			left = append(left, g)
		}
	}
	return left
}

// selectDefault selects the first of the route point's configured defaults that can
// be reached.
func (t *Routes) selectDefault(r *fsmpb.Route, why string) {
	d, _ := t.DeviceByID(r.Switch, r.Device)
	to := t.DefaultRoute(d)
	if to == "" {
		t.end(r, why)
		return
	}
	r.Registration = 0
	t.choose(r, &fsmpb.Intent{Request: &fsmpb.Request{Destination: to}})
}

// DefaultRoute is the number by which a route point's site dials the first of its default routes
// that may be reachable, or "".
func (t *Routes) DefaultRoute(point *fsmpb.Device) string {
	for i, to := range append([]string{point.GetDefaultRoute()}, point.GetFurtherRoutes()...) {
		sw, id := point.GetSwitch(), to
		if other, dn, ok := strings.Cut(to, "/"); ok && i > 0 && t.Switches.At(other) != nil {
			sw, id = other, dn
		}
		dn, known := t.Device(sw, id)
		if to != "" && (!known || Routable(t.Data, dn)) {
			return DialledAs(dn, t.SiteOf(point), id)
		}
	}
	return ""
}

// Routable reports whether a device can take calls, as far as the cluster knows.
func Routable(s *state.Data, d *fsmpb.Device) bool {
	if d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH && s.Level >= state.LevelSites {
		return d.Service == fsmpb.ServiceState_IN_SERVICE
	}
	if s.Level >= state.LevelReachableSignOns && d.ServiceFrom == fsmpb.ServiceFrom_FROM_REGISTER {
		return d.Service != fsmpb.ServiceState_SERVICE_OUT // which already depends on its site
	}
	return d.Service != fsmpb.ServiceState_SERVICE_OUT && !s.SiteLost(s.SiteOf(d))
}

// DialledAs is the number by which a site calls a device: number, unless the device has another one
// for that site.
func DialledAs(d *fsmpb.Device, site, number string) string {
	for _, x := range d.GetDialledAs() {
		if at, other, ok := strings.Cut(x, ":"); ok && at == site {
			return other
		}
	}
	return number
}

// choose commits a selection as an intent. The dialogue stays until the switch ends it, or its
// deadline.
func (t *Routes) choose(r *fsmpb.Route, i *fsmpb.Intent) {
	q := i.Request
	q.Service, q.Device, q.SwitchRoute, i.Switch = cmp.Or(q.Service, fsmpb.Service_ROUTE_SELECT), r.Device, r.SwitchRoute, r.Switch
	if r.Durable {
		r.Selection = &fsmpb.Request{Service: q.Service, Destination: q.Destination, On: q.On}
		t.send(r)
		return
	}
	t.intents.Add(i, 0)
	r.Selected = true
	r.DueMs = max(r.ReplyDueMs, t.TimeMS) + t.Settings.RouteMs
	t.put(r)
}

// end ends a dialogue without a selection, which leaves the call to the switch.
func (t *Routes) end(r *fsmpb.Route, why string) {
	if r.Durable {
		r.Registration = 0
		t.choose(r, &fsmpb.Intent{Request: &fsmpb.Request{Service: fsmpb.Service_ROUTE_END}})
		return
	}
	t.intents.Add(&fsmpb.Intent{Switch: r.Switch, Request: &fsmpb.Request{
		Service: fsmpb.Service_ROUTE_END, Device: r.Device, SwitchRoute: r.SwitchRoute, Reason: why,
	}}, 0)
	t.Drop(r.Id)
}

// emitOver emits a dialogue's end or progress for the router that is being asked.
func (t *Routes) emitOver(r *fsmpb.Route, over *fsmpb.RouteOver) {
	t.emitToMonitors(r, over)
	if r.Registration == 0 {
		return
	}
	over.Route, over.Registration = r.Id, r.Registration
	if g, ok := t.Registrations.Get(r.Registration); ok {
		over.Session = g.Session
	}
	t.Emit(&fsmpb.Record{Switch: r.Switch, Kind: &fsmpb.Record_RouteOver{RouteOver: over}})
}

// Answer applies the first message of the router that is being asked, and refuses any other.
func (t *Routes) Answer(s *fsmpb.Session, q *fsmpb.RouteAnswer) state.Result {
	r, ok := t.Routes.Get(q.Route)
	if !ok || r.Selected || !t.hasAsked(r, s.Id) {
		return state.Refuse("operation", "invalidRouteingCrossRefID", "session %d: dialogue %d doesn't wait for its answer", s.Id, q.Route)
	}
	r = proto.CloneOf(r)
	if q.Kind == fsmpb.RouteAnswer_SELECT {
		if q.Destination == "" {
			return state.Refuse("operation", "invalidDestination", "session %d: no destination for dialogue %d", s.Id, q.Route)
		}
		if r.Durable {
			t.attachSelectionData(r, q)
		}
		sel := &fsmpb.Request{Destination: q.Destination, On: q.RouteUsedWanted}
		if len(q.Correlator) > 0 {
			sel.Data = &fsmpb.CallData{Correlator: q.Correlator}
		}
		t.choose(r, t.relay.RouterIntent(s, sel, q))
		return state.Result{ID: t.Counters.Intent}
	}
	if t.passOn(r, s, q) {
		return state.Result{ID: t.Counters.Intent}
	}
	if q.Kind != fsmpb.RouteAnswer_END { // Route End has no response (ECMA-269)
		t.emitOver(r, &fsmpb.RouteOver{Reason: q.Reason})
	}
	t.askNext(r, q.Reason)
	return state.Result{}
}

func (t *Routes) hasAsked(r *fsmpb.Route, session uint64) bool {
	return t.Registrations.At(r.Registration).GetSession() == session || slices.Contains(r.Monitoring, session)
}

// passOn sends a router's RouteReject or RouteEnd to a relayed switch, if no other router and no
// default route is left.
func (t *Routes) passOn(r *fsmpb.Route, s *fsmpb.Session, q *fsmpb.RouteAnswer) bool {
	point, _ := t.DeviceByID(r.Switch, r.Device)
	if t.Level < state.LevelRelay || q.Relay == nil || len(t.routersLeft(r)) > 0 || t.DefaultRoute(point) != "" {
		return false
	}
	last := &fsmpb.Request{Service: fsmpb.Service_ROUTE_REJECT}
	if q.Kind == fsmpb.RouteAnswer_END {
		last.Service = fsmpb.Service_ROUTE_END
		r.Monitoring = slices.DeleteFunc(r.Monitoring, func(session uint64) bool { return session == s.Id })
		t.emitToMonitors(r, &fsmpb.RouteOver{Reason: q.Reason})
		defer t.Drop(r.Id)
	}
	t.choose(r, t.relay.RouterIntent(s, last, q))
	return true
}

// Expire handles a dialogue's deadline.
func (t *Routes) Expire(id uint64) {
	r, ok := t.Routes.Get(id)
	if !ok || t.awaitsDeflection(r) {
		return
	}
	if len(r.Monitoring) > 0 {
		t.keepWhileCallWaits(proto.CloneOf(r))
		return
	}
	if r.Durable && r.Selected {
		t.send(proto.CloneOf(r))
		return
	}
	t.emitOver(r, &fsmpb.RouteOver{Reason: reasonTimeout})
	if r.Selected {
		t.Drop(id) // the switch never ended it
		return
	}
	t.askNext(proto.CloneOf(r), reasonTimeout)
}

// RouterLeft moves on the dialogues that wait for a registration, or for any of a session's if that
// is 0.
func (t *Routes) RouterLeft(session, registration uint64) {
	for _, r := range slices.Collect(t.Routes.Values()) {
		if r.Registration == 0 || r.Selected {
			continue
		}
		if r.Registration == registration || registration == 0 && t.Registrations.At(r.Registration).GetSession() == session {
			t.emitOver(r, &fsmpb.RouteOver{Reason: reasonGone, Session: session})
			t.askNext(proto.CloneOf(r), reasonTimeout)
		}
	}
}

// Ended applies the switch's RouteUsed, ReRoute or RouteEnd.
func (t *Routes) Ended(l *fsmpb.Link, e *fsmpb.RouteEnded) {
	r, ok := t.bySwitchRoute(l, e.SwitchRoute)
	if !ok {
		return
	}
	if r.Durable {
		t.reported(r, e)
		return
	}
	if e.Reroute {
		t.reroute(proto.CloneOf(r), t.replyTime(e.ReplyTimeoutMs))
		return
	}
	t.emitOver(r, &fsmpb.RouteOver{Reason: e.Reason, Used: e.Used, IsUsed: e.IsUsed, Verbatim: t.relay.Translate(false)})
	if !e.IsUsed { // RouteUsed comes before the end
		t.Drop(r.Id)
	}
}

// reroute asks the router that selected for another destination, with ReRoute in the same dialogue.
// If the default route failed, the dialogue ends.
func (t *Routes) reroute(r *fsmpb.Route, wait int64) {
	g, ok := t.Registrations.Get(r.Registration)
	r.Selected, r.ReplyDueMs = false, t.TimeMS+wait
	switch {
	case len(r.Monitoring) > 0:
		r.DueMs = r.ReplyDueMs
		t.put(r)
		t.emitOver(r, &fsmpb.RouteOver{Reroute: true, DueMs: r.DueMs, Verbatim: t.relay.Translate(false)})
	case r.Registration == 0:
		t.end(r, "operation/invalidDestination")
	case ok && t.Sessions.At(g.Session).GetAttachment() == g.Attachment:
		r.DueMs = t.TimeMS + max(wait/int64(len(t.routersLeft(r))+2), 1)
		t.put(r)
		t.emitOver(r, &fsmpb.RouteOver{Reroute: true, DueMs: r.DueMs, Verbatim: t.relay.Translate(false)})
	default:
		t.emitOver(r, &fsmpb.RouteOver{Reason: reasonGone})
		t.askNext(r, reasonTimeout)
	}
}

// EpochChanged ends the dialogues of earlier epochs, which ended with their association, and resends
// durable ones.
func (t *Routes) EpochChanged(sw string) {
	for _, r := range state.OfSwitch(t.Routes.Values(), sw) {
		if r.Durable {
			t.resend(r)
		} else if r.Epoch != t.EpochOf(sw) {
			t.emitOver(r, &fsmpb.RouteOver{Reason: reasonLink})
			t.Drop(r.Id)
		}
	}
}
