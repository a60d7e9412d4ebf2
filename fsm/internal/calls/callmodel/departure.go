package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// An unmonitored device may be a mailbox or a queue. A call that is sent there ends, so that applications
// learn of a missed call promptly, and leaves a departure in its tombstone. If the call returns, it is a
// new call that continues the old one and has its data. A redial inherits nothing.

// noteDestination records where an event that has been applied sends a call without a watched party.
func (d *draft) noteDestination(e *fsmpb.CallEvent) {
	if d.Level < state.LevelDepartures || !d.ReusesCallIDs {
		return
	}
	destination := e.NewDestination
	if e.Type == fsmpb.EventType_TRANSFERRED {
		destination = e.Other
	} else if e.Type != fsmpb.EventType_DIVERTED {
		return
	}
	if !d.calls.HasWatchedParty(d.c) {
		d.c.SentTo = cmp.Or(deviceName(destination), unnamedDestination)
	}
}

// unnamedDestination stands for a destination that the switch does not identify.
const unnamedDestination = "?"

func deviceName(p *fsmpb.Party) string {
	if !state.IsDevice(p) {
		return ""
	}
	return p.Id
}

// departureOf describes a call that is about to end, or returns nil if nothing could identify its return.
func departureOf(c *fsmpb.Call) *fsmpb.Departure {
	if c.SentTo == "" {
		return nil
	}
	p := &fsmpb.Departure{
		Destination: c.SentTo, Names: c.Names, Linkages: withLinkage(c.Joined, c.Linkage),
		Called: deviceName(c.Called), Data: c.Data, WithheldParties: c.WithheldParties,
	}
	if state.IsDevice(c.Calling) {
		p.Callers = append(p.Callers, c.Calling.Id)
	}
	for _, x := range c.Connections {
		if x.State == fsmpb.ConnectionState_CONNECTED && x.Device != c.SentTo {
			p.Callers = append(p.Callers, x.Device)
		}
	}
	p.Callers = slices.Compact(slices.Sorted(slices.Values(p.Callers)))
	if len(p.Linkages) == 0 && (len(p.Callers) == 0 || len(p.Names) == 0) {
		return nil
	}
	return p
}

// expireTombstone drops a call's tombstone, if it has one. A departure stays for the wait at a queue, in a
// tombstone that no call ID leads to.
func (t *Calls) expireTombstone(id uint64) {
	b := t.Tombstones.At(id)
	t.DropTombstone(id)
	if b.GetDeparture() == nil || b.Departure.OutlastsTombstone {
		return
	}
	p := proto.CloneOf(b.Departure)
	p.OutlastsTombstone = true
	t.AddTombstone(&fsmpb.Tombstone{Call: id, Switch: b.Switch, DueMs: t.TimeMS + t.queueWaitMS(), Departure: p})
}

// continueDeparted links a call to the departed one that its first event shows to return.
func (d *draft) continueDeparted(e *fsmpb.CallEvent, dev string) {
	if d.Level < state.LevelDepartures || len(d.stored) > 0 || len(d.c.Gone) > 0 {
		return
	}
	if b := d.returning(e, dev); b != nil {
		d.inherit(b)
	}
	for _, b := range d.Departed(state.DepartedName(d.Link.Name, e.Subject.Call)) {
		if len(b.Departure.Linkages) == 0 && d.validName(b.Departure) == e.Subject.Call {
			d.calls.dropDeparture(b) // that call has ended, because the switch has reused its ID
		}
	}
}

// returning returns the tombstone of the departed call that an event brings back to dev, or nil.
func (src *Source) returning(e *fsmpb.CallEvent, dev string) *fsmpb.Tombstone {
	return cmp.Or(src.departedWith(e.Linkage), src.departedBy(e, dev))
}

// picksUpDeparted reports whether a device's own Established takes an ended call from its destination.
func (src *Source) picksUpDeparted(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	if b.Departure == nil || e.Type != fsmpb.EventType_ESTABLISHED || src.endedRecently(b) {
		return false
	}
	return e.Via == dev && state.IsDevice(e.Calling) && src.returning(e, dev) == b
}

// departedWith returns the tombstone of the newest departed call with a linkage ID, or nil.
func (src *Source) departedWith(linkage string) *fsmpb.Tombstone {
	all := src.Departed(state.LinkageTrait(src.Switch, linkage))
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// departedBy returns the tombstone of the only departed call of an event's caller that fits it, or nil.
func (src *Source) departedBy(e *fsmpb.CallEvent, dev string) *fsmpb.Tombstone {
	all := slices.DeleteFunc(src.Departed(state.PartyTrait(src.Switch, state.AsCaller, e.Calling)), func(b *fsmpb.Tombstone) bool {
		return !src.showsReturn(b.Departure, e, dev)
	})
	if len(all) != 1 {
		return nil
	}
	return all[0]
}

// showsReturn reports whether an event with a departed call's caller brings that call back to dev. An equal
// call ID is not enough, because the switch may give it to a redial.
func (src *Source) showsReturn(p *fsmpb.Departure, e *fsmpb.CallEvent, dev string) bool {
	name := src.validName(p)
	switch {
	case Originates(e.Type):
		return false
	case e.Linkage != "" && len(p.Linkages) > 0: // departedWith decides
		return false
	case name != "" && name != e.Subject.Call:
		return false
	case name == "" && src.Watched(src.Switch, e.Calling.Id): // it has transferred the call, and may be making another
		return false
	case state.IsDevice(e.LastRedirection):
		return e.LastRedirection.Id == p.Destination
	}
	// The switch names no redirecting device. A redial would have started at the dialled device's monitor.
	startsThere := dev == p.Called && e.Cause != "distributed" && e.Cause != "recall"
	return state.IsParty(e.Called, p.Called) && src.HasNoGap(p.Called) && !startsThere
}

// validName returns the switch's ID of a departed call, or "" if the link has changed since.
func (src *Source) validName(p *fsmpb.Departure) string {
	for _, n := range p.Names {
		if n.Link == src.Link.Name && n.Epoch == src.NameEpoch() {
			return n.Call
		}
	}
	return ""
}

// inherit makes a new call the return of a departed one.
func (d *draft) inherit(b *fsmpb.Tombstone) {
	d.c.LinkedTo, d.c.Returned = b.Call, true
	data := MergeData(b.Departure.Data, d.c.Data)
	if data == nil || DataSize(data) <= int(d.Settings.CallDataBytes) {
		d.c.Data = data
	} else {
		d.Counters.DataCut++
	}
	d.addWithheld(b.Departure.WithheldParties...)
	d.calls.dropDeparture(b)
}

// dropDeparture ends the wait for a departed call.
func (t *Calls) dropDeparture(b *fsmpb.Tombstone) {
	if b.Departure.OutlastsTombstone {
		t.DropTombstone(b.Call)
	} else {
		t.tombstoneTable.Edit(b, func(b *fsmpb.Tombstone) { b.Departure = nil })
	}
}

// IsRedial reports whether an event, which may be nil, announces a new call under the ID of one that the
// same device has just sent on. Only that device's own monitor shows the two in their true order.
func (src *Source) IsRedial(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if c.GetSentTo() == "" || e.GetType() != fsmpb.EventType_DELIVERED || e.Cause != CauseNewCall {
		return false
	}
	if state.IsDevice(e.LastRedirection) || matchLinkage(c, e.Linkage) > 0 {
		return false
	}
	via := src.DeviceID(src.Switch, e.Via)
	wasDialled := src.DeviceID(src.Switch, deviceName(e.Called)) == via && src.PlainSubjectOf(e) == via
	return wasDialled && state.ConnIn(c.Gone, via).GetEndHeard() && !src.calls.HasWatchedParty(c)
}
