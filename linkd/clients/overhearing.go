package clients

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// RightFor is the right that a request to the switch needs.
func (c *Conn) RightFor(r *fsmpb.Request) Right {
	switch r.Service {
	case fsmpb.Service_RECORD_MESSAGE, fsmpb.Service_SUSPEND_RECORDING, fsmpb.Service_RESUME_RECORDING, fsmpb.Service_STOP_RECORDING:
		return MayRecord
	case fsmpb.Service_SINGLE_STEP_CONFERENCE: // Asterisk and BroadWorks do it by listening in, even if it is active
		if c.View().Emulates(c.l.place.Switch) {
			return MayListen
		}
	case fsmpb.Service_PLAY_MESSAGE, fsmpb.Service_STOP_PLAYING, fsmpb.Service_ASSOCIATE_DATA:
		if c.AtRoutePoint(r.First) && c.allowed(MayRoute) == nil {
			return MayRoute
		}
	}
	return MayControl
}

// AtRoutePoint reports whether a connection is a route point's.
func (c *Conn) AtRoutePoint(x *fsmpb.Conn) bool {
	d, _ := c.View().Device(c.l.place.Switch, x.GetDevice())
	return d.GetKind() == fsmpb.DeviceKind_ROUTE_POINT
}

// allowRequest says why the client may not send a request; nil: it may. A request to record or
// listen is marked for the audit log.
func (c *Conn) allowRequest(r *fsmpb.Request) error {
	right, all := c.RightFor(r), ObjectsOn(c.View(), c.l.place.Switch, r)
	if err := c.allowCall(r); err != nil {
		return err
	}
	if err := c.AllowGroup(r); err != nil {
		return err
	}
	if r.Audited = right == MayRecord || right == MayListen; !r.Audited {
		return c.allow(right, all...)
	}
	if r.Destination != "" {
		all = append(all, Object{Device: r.Destination})
	}
	if r.Service == fsmpb.Service_RECORD_MESSAGE || r.Service == fsmpb.Service_RESUME_RECORDING || right == MayListen {
		all = append(all, c.overheard(r.First)...)
	}
	return c.allow(right, all...)
}

// ObjectsOn lists the objects of a switch for which a request needs its right.
func ObjectsOn(v *fsm.State, sw string, r *fsmpb.Request) []Object {
	all := objects(r)
	if guest, ok := v.Device(sw, r.AgentId); ok && r.Service == fsmpb.Service_SET_AGENT_STATE && v.Emulates(sw) {
		all = append(all, Object{Device: guest.Id}) // hot desking changes that user too
	}
	return all
}

// overheard lists the stations in a connection's call, or in all of a device's calls if the
// connection names none. A client must have them all to record or listen.
func (c *Conn) overheard(x *fsmpb.Conn) (all []Object) {
	v, sw := c.View(), c.l.place.Switch
	calls := []uint64{x.GetCall()}
	if d, _ := v.Device(sw, x.GetDevice()); x.GetCall() == 0 {
		calls = d.GetCalls()
	}
	for _, id := range calls {
		call, _ := v.Call(id)
		for _, p := range call.GetConnections() {
			all = appendStation(all, v, sw, p.Device)
		}
	}
	return all
}

// appendStation adds a device if it is a monitored or provisioned station.
func appendStation(all []Object, v *fsm.State, sw, device string) []Object {
	if d, ok := v.Device(sw, device); ok && d.Kind == fsmpb.DeviceKind_STATION {
		return append(all, Object{Device: d.Id})
	}
	return all
}

// Overhearers returns the check of whether a named client may go on listening to, or else recording,
// a call with some devices. file has the clients of the node's file, as for Recognise.
func Overhearers(file []Known) func(v *fsm.State, sw, client string, listens bool, devices []string) bool {
	return func(v *fsm.State, sw, client string, listens bool, devices []string) bool {
		setup, _ := v.Client(client)
		if i := slices.IndexFunc(file, func(k Known) bool { return k.Name == client }); i >= 0 && v.ClientsChanged() == 0 {
			setup = file[i].Setup()
		}
		right := MayRecord
		if listens {
			right = MayListen
		}
		var stations []Object
		for _, device := range devices {
			stations = appendStation(stations, v, sw, device)
		}
		return Client{Name: client, Setup: setup}.May(v, sw, right, stations...) == nil
	}
}
