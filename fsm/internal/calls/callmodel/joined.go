package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A snapshot may show that two calls have merged without an event, as when the switch reports a
// conference only to its controller. The merger is reconstructed before the rest of the snapshot is
// compared.

// applyMergers merges such calls. It returns false if the device's connection in one of them changed
// inside the snapshot's span, which makes the snapshot unreliable.
func (r *resync) applyMergers(list []*fsmpb.SnapshotCall) bool {
	if r.Level < state.LevelPartialMergers {
		return true
	}
	for _, s := range list {
		if !state.ValidName(s.Call) || len(s.Joined) > maxJoined {
			continue
		}
		for _, l := range s.Joined {
			primary := r.linkedTo(s.Linkage, s.Joined)
			secondary := r.calls.ByLinkage(r.Switch, l)
			if primary == nil || secondary == nil || primary.Id == secondary.Id {
				continue
			}
			if r.touchedIn(primary) || r.touchedIn(secondary) {
				return false
			}
			r.mergeCalls(s.Call, primary, secondary)
		}
	}
	return true
}

// touchedIn reports whether an event inside the span changed the device's connection in a call.
func (r *resync) touchedIn(c *fsmpb.Call) bool {
	return touchedSince(r.Source, state.ConnOf(c, r.device), r.began) || touchedSince(r.Source, state.ConnIn(c.Gone, r.device), r.began)
}

// mergeCalls merges two live calls under the switch's call ID name.
func (r *resync) mergeCalls(name string, primary, secondary *fsmpb.Call) {
	d := r.edit(primary)
	d.setCallID(name)
	d.put()
	primary = d.c
	e := &fsmpb.CallEvent{
		Type: fsmpb.EventType_CONFERENCED, Via: r.device, Device: state.DeviceParty(r.device), Cause: "conference", Linkage: primary.Linkage,
		Subject:      &fsmpb.SwitchConn{Call: name, Device: r.device},
		SecondaryOld: &fsmpb.SwitchConn{Call: secondary.Linkage, Device: r.device},
	}
	touched := make(map[string]*fsmpb.Connection) // each party's latest change; never ranged over
	for _, c := range []*fsmpb.Call{primary, secondary} {
		for _, x := range c.Connections {
			if was := touched[x.Device]; was == nil || was.Epoch < x.Epoch || was.Epoch == x.Epoch && was.Ordinal < x.Ordinal {
				touched[x.Device] = x
			}
		}
	}
	for _, c := range []*fsmpb.Call{primary, secondary} {
		for _, x := range c.Connections {
			if c == primary || state.ConnOf(primary, x.Device) == nil {
				e.Connections = append(e.Connections, &fsmpb.ListItem{
					NewConnection: &fsmpb.SwitchConn{Call: name, Device: x.Device}, Endpoint: state.DeviceParty(x.Device),
				})
			}
			if x.Device != r.device {
				e.Other = state.DeviceParty(x.Device)
			}
		}
	}
	j := &merger{Source: r.Source, e: e, controller: r.device, primary: primary, secondary: secondary, reconstructed: true}
	j.apply()
	// Restore the parties' stamps, so that the merger does not count as an event inside the span.
	if c, ok := r.Calls.Get(j.d.c.Id); ok {
		r.calls.Edit(c, func(c *fsmpb.Call) {
			for i, x := range c.Connections {
				if was := touched[x.Device]; was != nil {
					x = proto.CloneOf(x)
					x.Epoch, x.Ordinal = was.Epoch, was.Ordinal
					c.Connections[i] = x
				}
			}
		})
	}
}
