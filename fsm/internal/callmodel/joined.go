package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A snapshot may say that calls are one that were two when anybody last listened: a
// conference of which the switch tells its controller alone. They are joined before
// the rest of the snapshot is looked at, as the event would have done that nobody heard.

// applyMergers joins them. It is false if the device did something in one of them inside the
// snapshot's span: then the snapshot says nothing that can be relied on.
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

// touchedIn tells whether an event inside the span changed the device's part in a call.
func (r *resync) touchedIn(c *fsmpb.Call) bool {
	return touchedSince(r.Source, state.ConnOf(c, r.device), r.began) || touchedSince(r.Source, state.ConnIn(c.Gone, r.device), r.began)
}

// mergeCalls makes two live calls one, which the switch calls by name.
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
	touched := make(map[string]*fsmpb.Connection) // when each party was last; looked up, never ranged over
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
	// What the snapshot says of the parties is no older than this.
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
