package auth

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Overhears reports whether a right lets a client hear a call. Its use is audited.
func (r Right) Overhears() bool { return r == MayRecord || r == MayListen }

// overheard lists the stations in a connection's call, or in all of a device's calls if the
// connection names none. A client must have them all to record or listen.
func overheard(v *fsm.State, sw string, x *fsmpb.Conn) (all []Object) {
	for _, call := range callsOf(v, sw, Object{Call: x.GetCall(), Device: x.GetDevice()}) {
		for _, p := range call.Connections {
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
