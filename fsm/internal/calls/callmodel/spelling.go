package callmodel

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A switch may accept one name for a device in MonitorStart and use another in its messages: the
// digits for a device number, or another case. The device's own monitor and snapshots show that
// spelling. It resolves names in the switch's messages only, so a wrong one never gives a client's
// monitor or request to another device.

// DeviceID resolves a name in the fact: an alias or a learnt spelling.
func (src *Source) DeviceID(sw, name string) string { return src.PartyID(sw, name) }

// Device finds a device by a name in the fact.
func (src *Source) Device(sw, name string) (*fsmpb.Device, bool) {
	return src.DeviceByID(sw, src.PartyID(sw, name))
}

// LearnSpelling notes how an event spells the device whose monitor carried it. It must precede every
// other use of the fact.
func (src *Source) LearnSpelling(f *fsmpb.Fact) {
	if src.Level < state.LevelSpellings {
		return
	}
	if e := f.GetCall(); e != nil {
		src.learnFromCallEvent(e)
		return
	}
	via := cmp.Or(f.GetAgent().GetVia(), f.GetFeature().GetVia())
	name := cmp.Or(f.GetAgent().GetDevice(), f.GetFeature().GetDevice())
	// A group's monitor carries the agent events of its members, but feature events are a device's own.
	if d := src.learner(via); d != nil && (equalFold(name, d.Id) || f.GetFeature() != nil && isStation(d)) {
		src.learn(d, name)
	}
}

// learner returns a monitored device of a CSTA switch, or nil.
func (src *Source) learner(id string) *fsmpb.Device {
	if d, ok := src.Txn.Device(src.Switch, id); ok && state.SpeaksCSTA(src.Switches.At(src.Switch)) {
		return d
	}
	return nil
}

func isStation(d *fsmpb.Device) bool { return d.Kind == fsmpb.DeviceKind_STATION }

func (src *Source) learnFromCallEvent(e *fsmpb.CallEvent) {
	written, party := e.GetSubject().GetDevice(), e.GetDevice().GetId()
	if written == e.Via || party == e.Via {
		return
	}
	d := src.learner(e.Via)
	switch {
	case d == nil:
	case equalFold(written, d.Id):
		src.learn(d, written)
	case equalFold(party, d.Id):
		src.learn(d, party)
	case src.conferencesIn(d, e):
		src.learn(d, e.Other.Id)
	case !src.bringsCallTo(d, e):
	case e.Type == fsmpb.EventType_ORIGINATED && !isDynamic(written): // its calling party may be a number for presentation
		src.learn(d, written)
	default:
		src.learn(d, written, party)
	}
}

// bringsCallTo reports whether an event can only be about the monitored device itself: it starts
// that device's connection, and names the device in no other role.
func (src *Source) bringsCallTo(d *fsmpb.Device, e *fsmpb.CallEvent) bool {
	to, _ := TargetState(e, e.GetSubject().GetDevice())
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED:
		if !isStation(d) || e.HasLocal && e.Local != to {
			return false
		}
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED, fsmpb.EventType_QUEUED:
		if isStation(d) == (e.Type == fsmpb.EventType_QUEUED) || !e.HasLocal || e.Local != to {
			return false
		}
	default:
		return false
	}
	return src.isNewTo(d, e)
}

// conferencesIn reports whether an event adds the monitored device to a call in a single step.
func (src *Source) conferencesIn(d *fsmpb.Device, e *fsmpb.CallEvent) bool {
	if src.Level < state.LevelJoinerSpelling || e.Type != fsmpb.EventType_CONFERENCED || e.Cause != "singleStepConference" {
		return false
	}
	return isStation(d) && len(d.Spellings) == 0 && state.IsDevice(e.Other) && src.isNewTo(d, e)
}

// isNewTo reports whether a device has had no connection in an event's call, and the event does not name it.
func (src *Source) isNewTo(d *fsmpb.Device, e *fsmpb.CallEvent) bool {
	names := func(p *fsmpb.Party) bool { return state.IsDevice(p) && src.DeviceID(src.Switch, p.Id) == d.Id }
	c := src.Calls.At(src.CallFor(src.Link.Name, e.GetSubject().GetCall()))
	return state.ConnOf(c, d.Id) == nil && state.ConnIn(c.GetGone(), d.Id) == nil && !slices.ContainsFunc(partiesOf(e), names)
}

// isDynamic reports whether a name is a BER dynamicID, which is valid for one connection.
func isDynamic(name string) bool { return name == "" || strings.HasPrefix(name, "dynamic:") }

// learnFromSnapshot notes the spelling in a snapshot's connection IDs. In XML that may be a dynamic ID,
// so it counts only if it also names a party.
func (r *resync) learnFromSnapshot(calls []*fsmpb.SnapshotCall) {
	for _, s := range calls {
		d, name := r.current(), r.ownConnection(s)
		if name == "" || r.DeviceID(r.Switch, name) == d.Id {
			continue
		}
		if i := slices.IndexFunc(s.Parties, func(p *fsmpb.SnapshotParty) bool { return p.Connection == name }); i >= 0 {
			if party := s.Parties[i].Device; r.DeviceID(r.Switch, party) != d.Id {
				r.learn(d, party)
			}
		} else if equalFold(name, d.Id) || len(d.Calls) == 0 && len(r.CallsWith(r.Switch, name)) > 0 {
			r.learn(d, name)
		}
	}
}

// ownConnection is the name of a station's connection in its snapshot, or "" if that is its ID or
// another device's. A group's snapshot may list its members' connections.
func (r *resync) ownConnection(s *fsmpb.SnapshotCall) string {
	name := s.GetConnection()
	if r.Level < state.LevelSpellings || !state.ValidName(name) || !r.External(r.Switch, r.Txn.DeviceID(r.Switch, name)) {
		return ""
	}
	if isStation(r.current()) || equalFold(name, r.device) {
		return name
	}
	return ""
}

// ofAnotherDevice reports whether a snapshot's connection is that of another monitored device, as when
// clients monitor one phone under two names. That device's own events end it.
func (r *resync) ofAnotherDevice(s *fsmpb.SnapshotCall) bool {
	id := r.Txn.DeviceID(r.Switch, s.GetConnection())
	return r.Level >= state.LevelSpellings && id != r.device && r.Watched(r.Switch, id) && len(r.current().Calls) == 0
}

// learn gives a device its spellings, unless one of the names is a known device's.
func (src *Source) learn(d *fsmpb.Device, names ...string) {
	names = slices.Compact(slices.DeleteFunc(names, func(n string) bool { return isDynamic(n) || !state.ValidName(n) }))
	known := func(n string) bool {
		return !src.External(src.Switch, src.Txn.DeviceID(src.Switch, n)) || src.DeviceID(src.Switch, n) == d.Id
	}
	if len(names) == 0 || slices.ContainsFunc(names, known) {
		return
	}
	for _, name := range names {
		for _, id := range src.SpeltAs(src.Switch, name) { // the number has moved to this device
			other, _ := src.DeviceByID(src.Switch, id)
			src.devices.Edit(other, func(o *fsmpb.Device) { o.Spellings = nil })
		}
	}
	src.devices.Edit(d, func(d *fsmpb.Device) { d.Spellings = names })
	for _, name := range names {
		for _, id := range src.CallsWith(src.Switch, name) {
			src.edit(src.Calls.At(id)).renameParty(name, d.Id)
			src.calls.notify.Streams.PartyRenamed(id, name, d.Id)
		}
	}
}

// renameParty turns what was taken for an external party into a device. The device's clients, which
// have received nothing of the call, get the events that lead to its state.
func (d *draft) renameParty(name, device string) {
	c, x := d.c, proto.CloneOf(state.ConnOf(d.c, name))
	had := state.ConnOf(c, device) != nil
	x.Device, x.SwitchDevice = device, cmp.Or(x.SwitchDevice, name)
	c.Connections = slices.Clone(c.Connections)
	i := slices.IndexFunc(c.Connections, func(y *fsmpb.Connection) bool { return y.Device == name })
	if c.Connections[i] = x; had {
		c.Connections = slices.Delete(c.Connections, i, i+1)
	}
	for _, p := range []**fsmpb.Party{&c.Calling, &c.Called} {
		if state.IsParty(*p, name) {
			*p = state.DeviceParty(device)
		}
	}
	c.Recent = slices.Clone(c.Recent)
	for i, tr := range c.Recent {
		if tr.Device == name {
			c.Recent[i] = proto.CloneOf(tr)
			c.Recent[i].Device = device
		}
	}
	if d.put(); had {
		return
	}
	d.emitDeferred()
	for _, e := range StepsBetween(fsmpb.ConnectionState_NULL, x.State, state.IsParty(c.Calling, device)) {
		ch := d.reconstructed(e.Type, device)
		ch.Call, ch.State, ch.Heard = c.Id, e.To, []*fsmpb.Hearer{{Device: device, State: e.To}}
		d.noteSites(c, &ch.CallChange)
		withhold(c, &ch.CallChange)
		d.emitCall(ch)
	}
	d.put()
}

// Respell gives the devices of a reconstructed event the switch's spellings, for a relayed stream.
func Respell(s *state.Data, sw string, ch *fsmpb.CallChange) {
	if !s.HasOtherNames() {
		return
	}
	spellings := func(id string) []string { return s.Devices.At(state.DeviceKey(sw, id)).GetSpellings() }
	if names := spellings(ch.Device); len(names) > 0 {
		ch.Device = names[0]
	}
	for _, p := range []**fsmpb.Party{&ch.Subject, &ch.Calling, &ch.Called, &ch.Other} {
		if names := spellings((*p).GetId()); len(names) > 0 {
			*p = state.DeviceParty(names[len(names)-1])
		}
	}
}
