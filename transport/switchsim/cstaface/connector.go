package cstaface

import (
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Genesys documents two habits of its CSTA Connector for BroadWorks:
//
//   - Requests, like events, go to each client that monitors the device.
//   - SnapshotDevice refreshes the subscription. If a call has vanished, that Connector's other clients
//     receive ConnectionCleared. Another Connector learns nothing.
//
// The rest is the least helpful reading: any client's response decides a route, even a refusal, and the other
// clients receive no RouteEnd.

// askMonitors opens a dialogue with each association that monitors a route point.
func (x *routers) askMonitors(c *model.Call, point string) (asked bool) {
	for _, l := range x.f.links {
		for _, a := range l.associations {
			if len(a.monitors.byDevice[point]) > 0 {
				x.open(&router{a: a}, c, point)
				asked = true
			}
		}
	}
	return asked
}

// closeSilently closes the dialogues of a call that has left its route point.
func (x *routers) closeSilently(c *model.Call) {
	for _, d := range slices.Clone(x.dialogues) {
		if d.c == c {
			x.take(d)
		}
	}
}

// keepStale takes a call that the Application Server is about to lose.
func (f *Face) keepStale(c *model.Call) {
	for _, l := range f.links {
		for _, k := range c.Conns {
			if f.s.Model.Own(k.Device) != nil {
				l.stale[k.Device] = append(l.stale[k.Device], c)
			}
		}
	}
}

// clearStale clears a device's stale calls for the Connector's other clients.
func (a *association) clearStale(device string) {
	for _, c := range a.link.stale[device] {
		cleared := &model.Event{
			At: a.f.s.Model.Now, Kind: model.EvConnectionCleared, Cause: "normalClearing", Linkage: c.Linkage,
			Conn: model.Ref{Call: c.ID, Device: device}, Device: device, State: model.Null,
			Heard: []model.Party{{Device: device, State: model.Null}},
		}
		a.link.each(0, func(other *association) {
			if other != a {
				other.monitors.hear(cleared, other.sendEvent)
			}
		})
	}
	delete(a.link.stale, device)
}
