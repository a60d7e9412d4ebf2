package requests

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Clients register as routers of a route point or of a whole switch. The leader keeps the device
// registered at the switch while any client's registration exists.

// operationError is the category of refusals that a retry cannot fix.
const operationError = "operation"

// Routers changes the clients' route registrations.
type Routers struct {
	*state.Txn
	table   state.Writer[uint64, *fsmpb.RouteRegistration]
	devices *callmodel.Devices
	routes  *Routes
}

// Register registers a router. It replies at once if the device is already registered at the switch,
// and reuses a registration of the session's earlier attachment.
func (t *Routers) Register(a state.Requester, device string) state.Result {
	sw := a.Session.Switch
	if t.OnTrial(sw) {
		return t.Fail(a, "operation", state.RefusedOnTrial)
	}
	if device != "" {
		if device = t.DeviceID(sw, device); !state.ValidName(device) {
			return t.Fail(a, "operation", "invalidDeviceID")
		}
	}
	own := t.OfSession(a.Session.Id)
	for _, r := range own {
		if r.Device == device && !r.Pending {
			t.table.Edit(r, func(r *fsmpb.RouteRegistration) { r.Attachment = a.Session.Attachment })
			return t.confirm(a, r.Id)
		}
	}
	if len(own) >= int(t.MaxMonitors()) {
		return t.Fail(a, "systemResourceAvailibility", "registrationLimitExceeded")
	}
	if !t.Reachable(sw) {
		return t.Fail(a, "systemResourceAvailibility", "networkOutOfService")
	}
	up := state.Any(t.Registrations.Values(), func(r *fsmpb.RouteRegistration) bool { return r.Switch == sw && r.Device == device && !r.Pending })
	t.Counters.Registration++
	r := &fsmpb.RouteRegistration{
		Id: t.Counters.Registration, Session: a.Session.Id, Switch: sw, Device: device, Pending: !up,
		Attachment: a.Session.Attachment, Ordinal: a.Ordinal, Invoke: a.Invoke,
	}
	t.table.Put(r)
	if device != "" {
		t.devices.Watch(sw, device, fsmpb.DeviceKind_ROUTE_POINT)
	}
	if up {
		t.confirm(a, r.Id)
	}
	return state.Result{ID: r.Id}
}

func (t *Routers) confirm(a state.Requester, id uint64) state.Result {
	t.Reply(a, &fsmpb.Reply{Body: &fsmpb.Reply_Router{Router: &fsmpb.RouterRegistered{Registration: id}}})
	t.routes.routerAvailable(t.Registrations.At(id))
	return state.Result{ID: id}
}

func (t *Routers) Cancel(a state.Requester, id uint64) state.Result {
	r, ok := t.Registrations.Get(id)
	if !ok || r.Session != a.Session.Id || r.Pending {
		return t.Fail(a, "operation", "invalidRouteRegistrationCrossRefID")
	}
	t.Succeed(a, id)
	t.Drop(r)
	return state.Result{ID: id}
}

// SwitchResponded applies the result of a registration at the switch.
func (t *Routers) SwitchResponded(l *fsmpb.Link, u *fsmpb.RouterUp) {
	device := ""
	if u.Device != "" {
		device = t.DeviceID(l.Switch, u.Device)
	}
	for _, r := range state.OfSwitch(t.Registrations.Values(), l.Switch) {
		switch {
		case r.Device != device:
		case !r.Pending && u.Category == operationError:
			// The switch refuses to renew the registration for good. After any other refusal the
			// leader retries.
			t.Emit(&fsmpb.Record{Switch: r.Switch, Kind: &fsmpb.Record_RouteOver{RouteOver: &fsmpb.RouteOver{
				Registration: r.Id, Session: r.Session, Reason: u.Category + "/" + u.Value,
			}}})
			t.Drop(r)
		case !r.Pending:
		case u.Up:
			t.table.Edit(r, func(r *fsmpb.RouteRegistration) { r.Pending = false })
			t.confirm(t.RequesterOf(r), r.Id)
		case u.Category != "":
			t.Fail(t.RequesterOf(r), u.Category, u.Value)
			t.Drop(r)
		}
	}
}

// OfSession lists a session's registrations, oldest first.
func (t *Routers) OfSession(session uint64) []*fsmpb.RouteRegistration {
	return slices.DeleteFunc(slices.Collect(t.Registrations.Values()), func(r *fsmpb.RouteRegistration) bool { return r.Session != session })
}

// Drop ends a registration. Its dialogues go to the next router.
func (t *Routers) Drop(r *fsmpb.RouteRegistration) {
	if _, ok := t.Registrations.Get(r.Id); !ok {
		return
	}
	t.table.Delete(r.Id)
	if r.Device != "" {
		t.devices.Unwatch(r.Switch, r.Device)
	}
	t.routes.RouterLeft(r.Session, r.Id)
}

// Reattach gives a session's registrations to its new attachment, and reports whether some wait to
// be claimed.
func (t *Routers) Reattach(s *fsmpb.Session) (unclaimed bool) {
	for _, r := range t.OfSession(s.Id) {
		switch {
		case r.Pending:
			t.Drop(r)
		case s.Resuming:
			t.routes.routerAvailable(t.table.Edit(r, func(r *fsmpb.RouteRegistration) { r.Attachment = s.Attachment }))
		default:
			unclaimed = true
		}
	}
	if !s.Resuming {
		t.routes.RouterLeft(s.Id, 0)
	}
	return unclaimed
}

func (t *Routers) DropUnclaimed(s *fsmpb.Session) {
	for _, r := range t.OfSession(s.Id) {
		if !r.Pending && r.Attachment != s.Attachment {
			t.Drop(r)
		}
	}
}

// Transfer gives a registration to another session.
func (t *Routers) Transfer(r *fsmpb.RouteRegistration, session uint64) {
	t.table.Edit(r, func(r *fsmpb.RouteRegistration) { r.Session = session })
}
