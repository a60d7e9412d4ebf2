package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Clients register as routers of a route point, or of all of a switch. The
// leader registers the device at the switch while a registration of ours stands.

// operationError is the category of refusals that no waiting mends.
const operationError = "operation"

// routers are the clients' registrations for routing.
type routers struct {
	*txn
	*table[uint64, *RouteRegistration]
}

// register answers at once if the switch's registration for the device is
// up already. One that the session's earlier attachment made is taken up again.
func (t routers) register(a asker, device string) Result {
	sw := a.session.Switch
	if device != "" {
		if device = t.DeviceID(sw, device); !goodName(device) {
			return t.fail(a, "operation", "invalidDeviceID")
		}
	}
	own := t.of(a.session.Id)
	for _, r := range own {
		if r.Device == device && !r.Pending {
			t.edit(r, func(r *RouteRegistration) { r.Attachment = a.session.Attachment })
			return t.tell(a, r.Id)
		}
	}
	if len(own) >= int(t.settings.MonitorsPerSession) {
		return t.fail(a, "systemResourceAvailibility", "registrationLimitExceeded")
	}
	if !t.links.driven(sw) {
		return t.fail(a, "systemResourceAvailibility", "networkOutOfService")
	}
	up := hasAny(t.Registrations(), func(r *RouteRegistration) bool { return r.Switch == sw && r.Device == device && !r.Pending })
	t.counters.Registration++
	r := &RouteRegistration{
		Id: t.counters.Registration, Session: a.session.Id, Switch: sw, Device: device, Pending: !up,
		Attachment: a.session.Attachment, Ordinal: a.ordinal, Invoke: a.invoke,
	}
	t.registrations.put(r)
	if device != "" {
		t.devices.watch(sw, device, fsmpb.DeviceKind_ROUTE_POINT)
	}
	if up {
		t.tell(a, r.Id)
	}
	return Result{ID: r.Id}
}

func (t routers) tell(a asker, id uint64) Result {
	t.answer(a, &fsmpb.Reply{Body: &fsmpb.Reply_Router{Router: &fsmpb.RouterRegistered{Registration: id}}})
	t.routes.arrived(t.registrations.at(id))
	return Result{ID: id}
}

func (t routers) cancel(a asker, id uint64) Result {
	r, ok := t.registrations.get(id)
	if !ok || r.Session != a.session.Id || r.Pending {
		return t.fail(a, "operation", "invalidRouteRegistrationCrossRefID")
	}
	t.done(a, id)
	t.drop(r)
	return Result{ID: id}
}

// up takes in what became of the registration at the switch.
func (t routers) up(l *Link, u *fsmpb.RouterUp) {
	device := ""
	if u.Device != "" {
		device = t.DeviceID(l.Switch, u.Device)
	}
	for _, r := range ofSwitch(t.Registrations(), l.Switch) {
		switch {
		case r.Device != device:
		case !r.Pending && u.Category == operationError:
			// It was up once, and the switch won't have it again. Any other refusal
			// passes: the leader goes on trying.
			t.emit(&Record{Switch: r.Switch, Kind: &fsmpb.Record_RouteOver{RouteOver: &fsmpb.RouteOver{
				Registration: r.Id, Session: r.Session, Reason: u.Category + "/" + u.Value,
			}}})
			t.drop(r)
		case !r.Pending:
		case u.Up:
			t.edit(r, func(r *RouteRegistration) { r.Pending = false })
			t.tell(t.askerOf(r), r.Id)
		case u.Category != "":
			t.fail(t.askerOf(r), u.Category, u.Value)
			t.drop(r)
		}
	}
}

// of lists a session's registrations, oldest first.
func (t routers) of(session uint64) []*RouteRegistration {
	return slices.DeleteFunc(slices.Collect(t.Registrations()), func(r *RouteRegistration) bool { return r.Session != session })
}

// drop ends a registration. What it was being asked goes to the next one.
func (t routers) drop(r *RouteRegistration) {
	if _, ok := t.registrations.get(r.Id); !ok {
		return
	}
	t.registrations.delete(r.Id)
	if r.Device != "" {
		t.devices.unwatch(r.Switch, r.Device)
	}
	t.routes.leave(r.Session, r.Id)
}

// handOver gives a session's registrations to its new attachment, and
// tells whether some wait to be claimed.
func (t routers) handOver(s *Session) (unclaimed bool) {
	for _, r := range t.of(s.Id) {
		switch {
		case r.Pending:
			t.drop(r)
		case s.Resuming:
			t.routes.arrived(t.edit(r, func(r *RouteRegistration) { r.Attachment = s.Attachment }))
		default:
			unclaimed = true
		}
	}
	if !s.Resuming {
		t.routes.leave(s.Id, 0)
	}
	return unclaimed
}

func (t routers) dropUnclaimed(s *Session) {
	for _, r := range t.of(s.Id) {
		if !r.Pending && r.Attachment != s.Attachment {
			t.drop(r)
		}
	}
}
