package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// A routing dialogue asks one router at a time, the first that registered first.
// The switch's reply time is shared out so that every further router and the
// configured default still come before it is over.

const (
	reasonTimeout = "operation/routeingTimerExpired"
	reasonGone    = "operation/invalidRouteRegistrationCrossRefID"
	reasonLink    = "systemResourceAvailibility/networkOutOfService"
)

// routes are the open routing dialogues.
type routes struct {
	*txn
	*table[uint64, *Route]
}

// requested opens a dialogue.
func (t routes) requested(l *Link, q *fsmpb.RouteRequested) {
	if t.level >= levelControl && q.Durable {
		t.waiting(l, q)
		return
	}
	if _, ok := t.named(l, q.SwitchRoute); ok {
		return
	}
	t.counters.Route++
	r := &Route{
		Id: t.counters.Route, Switch: l.Switch, Device: t.DeviceID(l.Switch, q.Device), SwitchRoute: q.SwitchRoute, Epoch: l.Epoch,
		Call: t.calls.ours(l.Name, q.Call.GetCall()), Calling: t.ourParty(l.Switch, q.Calling), Current: t.ourParty(l.Switch, q.Current), ReplyDueMs: t.timeMS + t.replyTime(q.ReplyTimeoutMs),
	}
	if proto.Size(q.Data) <= int(t.settings.CallDataBytes) {
		r.Data = q.Data
	} else {
		t.counters.DataCut++
	}
	r.Verbatim = t.relay.translate(false)
	t.askNext(r, reasonTimeout)
}

// replyTime is how long a switch waits for a route, if it says how long.
func (t routes) replyTime(told int32) int64 {
	if told > 0 {
		return int64(told)
	}
	return t.settings.RouteMs
}

// ourParty gives a party the ID of its device, if it came with an alias.
func (t routes) ourParty(sw string, p *fsmpb.Party) *fsmpb.Party {
	if p.GetKind() != fsmpb.Party_DEVICE {
		return p
	}
	p = proto.CloneOf(p)
	p.Id = t.DeviceID(sw, p.Id)
	return p
}

// named finds the dialogue that the switch names so in the link's epoch.
func (t routes) named(l *Link, name string) (*Route, bool) {
	for _, r := range ofSwitch(t.Routes(), l.Switch) {
		if (r.Durable || r.Epoch == l.Epoch) && r.SwitchRoute == name {
			return r, true
		}
	}
	return nil, false
}

// askNext asks the next router. Without one the cluster itself selects the
// configured default; failing that, it ends the dialogue and leaves the call to
// the switch. The caller owns r; why is the reason if the dialogue ends.
func (t routes) askNext(r *Route, why string) {
	if r.Durable {
		t.offer(r, why)
		return
	}
	next := t.routersLeft(r)
	if len(next) == 0 {
		t.byDefault(r, why)
		return
	}
	// One share for each router left, and one for the default's way to the switch.
	share := max(r.ReplyDueMs-t.timeMS, 0) / int64(len(next)+1)
	r.Registration, r.Tried = next[0].Id, append(slices.Clone(r.Tried), next[0].Id)
	t.ask(r, next[0].Session, t.timeMS+max(share, 1))
}

// ask puts a dialogue that waits for a router until due, and tells the router.
func (t routes) ask(r *Route, session uint64, due int64) {
	r.DueMs = due
	t.put(r)
	t.emit(&Record{Switch: r.Switch, Kind: &fsmpb.Record_Route{Route: &fsmpb.RouteAsked{Route: r, Session: session}}})
}

func (t routes) put(r *Route) {
	t.table.put(r)
	if r.Durable && r.DueMs == 0 {
		t.clearDeadline(fsmpb.DeadlineKind_ROUTE, decimal(r.Id))
		return
	}
	t.setDeadline(fsmpb.DeadlineKind_ROUTE, decimal(r.Id), r.DueMs)
}

func (t routes) drop(id uint64) {
	t.routes.delete(id)
	t.clearDeadline(fsmpb.DeadlineKind_ROUTE, decimal(id))
}

// routersLeft lists the routers that can be asked: registered for the route
// point by an attachment that is still there, and not asked yet.
func (t routes) routersLeft(r *Route) []*RouteRegistration {
	var left []*RouteRegistration
	point, _ := t.devices.find(r.Switch, r.Device)
	site := t.SiteOf(point)
	for g := range t.Registrations() {
		s, ok := t.sessions.get(g.Session)
		if ok && g.Switch == r.Switch && (g.Device == "" || g.Device == r.Device) && !g.Pending &&
			(s.Site == "" || s.Site == site) && s.Attachment != 0 && s.Attachment == g.Attachment && !slices.Contains(r.Tried, g.Id) {
			left = append(left, g)
		}
	}
	return left
}

// byDefault selects the first of the route point's configured defaults that can
// be reached.
func (t routes) byDefault(r *Route, why string) {
	d, _ := t.devices.find(r.Switch, r.Device)
	to := t.firstRoutable(d)
	if to == "" {
		t.end(r, why)
		return
	}
	r.Registration = 0
	t.choose(r, &Intent{Request: &fsmpb.Request{Destination: to}})
}

// firstRoutable is the number by which a route point's site dials the first of its defaults that
// isn't known to be out of reach; empty: there is none.
func (t routes) firstRoutable(point *Device) string {
	for i, to := range append([]string{point.GetDefaultRoute()}, point.GetFurtherRoutes()...) {
		sw, id := point.GetSwitch(), to
		if other, dn, ok := strings.Cut(to, "/"); ok && i > 0 && t.switches.at(other) != nil {
			sw, id = other, dn
		}
		dn, known := t.Device(sw, id)
		if to != "" && (!known || Routable(t.State, dn)) {
			return DialledAs(dn, t.SiteOf(point), id)
		}
	}
	return ""
}

// Routable tells whether a device can take calls, as far as the cluster knows.
func Routable(s *State, d *Device) bool {
	if d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH && s.level >= LevelSites {
		return d.Service == fsmpb.ServiceState_IN_SERVICE
	}
	return d.Service != fsmpb.ServiceState_SERVICE_OUT && !s.lost(s.SiteOf(d))
}

// DialledAs is the number by which a site calls a device: its own, unless it has another one there.
func DialledAs(d *Device, site, number string) string {
	for _, x := range d.GetDialledAs() {
		if at, other, ok := strings.Cut(x, ":"); ok && at == site {
			return other
		}
	}
	return number
}

// choose sends a selection to the switch. The dialogue stays until the switch
// says that it is over, or is forgotten after the time that it may take for that.
func (t routes) choose(r *Route, i *Intent) {
	q := i.Request
	q.Service, q.Device, q.SwitchRoute, i.Switch = cmp.Or(q.Service, fsmpb.Service_ROUTE_SELECT), r.Device, r.SwitchRoute, r.Switch
	if r.Durable {
		r.Selection = &fsmpb.Request{Service: q.Service, Destination: q.Destination, On: q.On}
		t.send(r)
		return
	}
	t.intents.add(i, 0)
	r.Selected = true
	r.DueMs = max(r.ReplyDueMs, t.timeMS) + t.settings.RouteMs
	t.put(r)
}

// end ends a dialogue from our side: the switch does with the call what it
// does without routers.
func (t routes) end(r *Route, why string) {
	if r.Durable {
		r.Registration = 0
		t.choose(r, &Intent{Request: &fsmpb.Request{Service: fsmpb.Service_ROUTE_END}})
		return
	}
	t.intents.add(&Intent{Switch: r.Switch, Request: &fsmpb.Request{
		Service: fsmpb.Service_ROUTE_END, Device: r.Device, SwitchRoute: r.SwitchRoute, Reason: why,
	}}, 0)
	t.drop(r.Id)
}

// tellOver tells the router that is being asked that the dialogue goes on
// without it.
func (t routes) tellOver(r *Route, over *fsmpb.RouteOver) {
	if r.Registration == 0 {
		return
	}
	over.Route, over.Registration = r.Id, r.Registration
	if g, ok := t.registrations.get(r.Registration); ok {
		over.Session = g.Session
	}
	t.emit(&Record{Switch: r.Switch, Kind: &fsmpb.Record_RouteOver{RouteOver: over}})
}

// answer obeys a router once. One that isn't being asked changes nothing.
func (t routes) answer(s *Session, q *fsmpb.RouteAnswer) Result {
	r, ok := t.routes.get(q.Route)
	if !ok || r.Selected || t.registrations.at(r.Registration).GetSession() != s.Id {
		return refuse("operation", "invalidRouteingCrossRefID", "session %d: dialogue %d doesn't wait for its answer", s.Id, q.Route)
	}
	r = proto.CloneOf(r)
	if q.Kind == fsmpb.RouteAnswer_SELECT {
		if q.Destination == "" {
			return refuse("operation", "invalidDestination", "session %d: no destination for dialogue %d", s.Id, q.Route)
		}
		if r.Durable {
			t.selected(r, q)
		}
		sel := &fsmpb.Request{Destination: q.Destination, On: q.RouteUsedWanted}
		if len(q.Correlator) > 0 {
			sel.Data = &fsmpb.CallData{Correlator: q.Correlator}
		}
		t.choose(r, t.relay.routerIntent(s, sel, q))
		return Result{ID: t.counters.Intent}
	}
	if t.passOn(r, s, q) {
		return Result{ID: t.counters.Intent}
	}
	if q.Kind != fsmpb.RouteAnswer_END { // which has no answer (ECMA-269, Route End)
		t.tellOver(r, &fsmpb.RouteOver{Reason: q.Reason})
	}
	t.askNext(r, q.Reason)
	return Result{}
}

// passOn sends a router's RouteReject or RouteEnd to a relayed switch, if no other router and no
// default route is left.
func (t routes) passOn(r *Route, s *Session, q *fsmpb.RouteAnswer) bool {
	point, _ := t.devices.find(r.Switch, r.Device)
	if t.level < levelRelay || q.Relay == nil || len(t.routersLeft(r)) > 0 || t.firstRoutable(point) != "" {
		return false
	}
	last := &fsmpb.Request{Service: fsmpb.Service_ROUTE_REJECT}
	if q.Kind == fsmpb.RouteAnswer_END {
		last.Service = fsmpb.Service_ROUTE_END
		defer t.drop(r.Id)
	}
	t.choose(r, t.relay.routerIntent(s, last, q))
	return true
}

// due is what happens at a dialogue's deadline.
func (t routes) due(id uint64) {
	r, ok := t.routes.get(id)
	if !ok {
		return
	}
	if r.Durable && r.Selected {
		t.send(proto.CloneOf(r))
		return
	}
	t.tellOver(r, &fsmpb.RouteOver{Reason: reasonTimeout})
	if r.Selected {
		t.drop(id) // the switch never said that it is over
		return
	}
	t.askNext(proto.CloneOf(r), reasonTimeout)
}

// leave goes on with the dialogues in which a session's registration (any
// of its registrations, if 0) is being asked: its client is gone.
func (t routes) leave(session, registration uint64) {
	for _, r := range slices.Collect(t.Routes()) {
		if r.Registration == 0 || r.Selected {
			continue
		}
		if r.Registration == registration || registration == 0 && t.registrations.at(r.Registration).GetSession() == session {
			t.tellOver(r, &fsmpb.RouteOver{Reason: reasonGone, Session: session})
			t.askNext(proto.CloneOf(r), reasonTimeout)
		}
	}
}

// ended takes in what the switch says of a dialogue: which route it used,
// that it wants another one, or that the dialogue is over.
func (t routes) ended(l *Link, e *fsmpb.RouteEnded) {
	r, ok := t.named(l, e.SwitchRoute)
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
	t.tellOver(r, &fsmpb.RouteOver{Reason: e.Reason, Used: e.Used, IsUsed: e.IsUsed, Verbatim: t.relay.translate(false)})
	if !e.IsUsed { // RouteUsed comes before the end
		t.drop(r.Id)
	}
}

// reroute has the router that selected select again: in the same dialogue, so
// that it is told ReRoute and no new RouteRequest. If it was the default that
// didn't do, nothing better is left.
func (t routes) reroute(r *Route, wait int64) {
	g, ok := t.registrations.get(r.Registration)
	r.Selected, r.ReplyDueMs = false, t.timeMS+wait
	switch {
	case r.Registration == 0:
		t.end(r, "operation/invalidDestination")
	case ok && t.sessions.at(g.Session).GetAttachment() == g.Attachment:
		r.DueMs = t.timeMS + max(wait/int64(len(t.routersLeft(r))+2), 1)
		t.put(r)
		t.tellOver(r, &fsmpb.RouteOver{Reroute: true, DueMs: r.DueMs, Verbatim: t.relay.translate(false)})
	default:
		t.tellOver(r, &fsmpb.RouteOver{Reason: reasonGone})
		t.askNext(r, reasonTimeout)
	}
}

// over ends the dialogues of earlier epochs: the switch forgot them with
// the association.
func (t routes) over(sw string) {
	for _, r := range ofSwitch(t.Routes(), sw) {
		if r.Durable {
			t.resend(r)
		} else if r.Epoch != t.epochOf(sw) {
			t.tellOver(r, &fsmpb.RouteOver{Reason: reasonLink})
			t.drop(r.Id)
		}
	}
}
