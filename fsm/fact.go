package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Categories of the refusal of a fact.
const (
	// FactGap says that facts before this one are missing: Result.ID is the last
	// ordinal that was applied, propose again from the next one.
	FactGap = "gap"
	// FactStale says that the fact's epoch is over: nothing more of it counts.
	FactStale = "stale"
)

// fact applies what a link said, if it is the next thing that it said in the
// present epoch. A fact that was applied already is a no-op, so that proposing
// again neither loses nor doubles. Result.ID is the ordinal of the
// last fact applied.
func (t *txn) fact(f *fsmpb.Fact) Result {
	l, ok := t.links.get(f.Link)
	if !ok {
		t.counters.StaleFacts++
		return refuse(FactStale, "link", "fact %d of link %.40q: there is no such link", f.Ordinal, f.Link)
	}
	s, ok := t.switches.get(l.Switch)
	if !ok || f.Epoch == 0 || f.Epoch != l.Epoch || f.Epoch != s.Epoch || !l.Up {
		t.counters.StaleFacts++
		return refuse(FactStale, "epoch", "fact %d of link %s: its epoch %d is over", f.Ordinal, l.Name, f.Epoch)
	}
	switch next := l.LastOrdinal + 1; {
	case f.Ordinal < next:
		t.counters.StaleFacts++
		return Result{ID: l.LastOrdinal, Again: true}
	case f.Ordinal > next:
		t.counters.GapFacts++
		r := refuse(FactGap, "ordinal", "fact %d of link %s: the next one is %d", f.Ordinal, l.Name, next)
		r.ID = l.LastOrdinal
		return r
	}
	if l != t.copied { // nobody but this entry has seen that copy
		l = copyLink(l)
		t.copied = l
		t.links.put(l)
	}
	l.LastOrdinal = f.Ordinal
	t.counters.Facts++
	t.src = source{txn: t, link: l, sw: l.Switch, epoch: l.Epoch, inherited: s.NameEpoch, ordinal: f.Ordinal, once: f.Event != "", sequenced: f.Subscription != ""}
	switch {
	case t.src.heardBefore(f) || t.src.comesLate(f):
	case t.level >= levelRelay:
		t.relay.fact(f)
	default:
		t.src.apply(f)
	}
	return Result{ID: f.Ordinal}
}

// apply gives a fact to the file of its noun.
func (src *source) apply(f *fsmpb.Fact) {
	switch k := f.Body.(type) {
	case *fsmpb.Fact_Call:
		src.callEvent(k.Call)
	case *fsmpb.Fact_Agent:
		src.agentEvent(k.Agent)
	case *fsmpb.Fact_Feature:
		src.featureEvent(k.Feature)
	case *fsmpb.Fact_Private:
		src.privateEvent(k.Private)
	case *fsmpb.Fact_DeviceSnapshot:
		src.deviceSnapshot(k.DeviceSnapshot)
	case *fsmpb.Fact_Monitor:
		src.devices.monitored(src.link, k.Monitor)
		src.devices.endUnobserved(src.sw, src.DeviceID(src.sw, k.Monitor.Device))
	case *fsmpb.Fact_Inheritance:
		src.inherit(k.Inheritance)
	case *fsmpb.Fact_Status:
		src.links.status(src, k.Status.Status)
	case *fsmpb.Fact_Lost:
		switch {
		case k.Lost.Device != "":
			src.await(src.DeviceID(src.sw, k.Lost.Device))
		case src.ordinal == 1 && src.level >= LevelGaps: // the claim has made everything unverified
			src.links.tellStatus(src.switches.at(src.sw), StatusMessagesLost, k.Lost.Reason, "")
		default:
			src.links.eventsLost(src.sw)
		}
	case *fsmpb.Fact_Outcome:
		src.intents.outcome(src.link, k.Outcome)
	case *fsmpb.Fact_RouteRequested:
		src.routes.requested(src.link, k.RouteRequested)
	case *fsmpb.Fact_RouteEnded:
		src.routes.ended(src.link, k.RouteEnded)
	case *fsmpb.Fact_RouterUp:
		src.routers.up(src.link, k.RouterUp)
	}
}

// privateEvent passes on what no standard describes.
func (src *source) privateEvent(e *fsmpb.PrivateEvent) {
	told := &fsmpb.PrivateEvent{Via: src.DeviceID(src.sw, e.Via), Private: e.Private}
	told.Site = src.siteAt(src.sw, told.Via)
	src.emit(&Record{Switch: src.sw, Kind: &fsmpb.Record_Private{Private: told}})
}

// source is where a fact comes from.
type source struct {
	*txn
	link    *Link
	sw      string
	epoch   uint64
	ordinal uint64
	once    bool // its event came under an ID of its own, and was applied for all its devices

	sequenced bool   // its event is ordered only within one device's subscription
	inherited uint64 // Switch.NameEpoch

	verbatim *fsmpb.Verbatim   // the message that the fact was made of
	via      string            // the device whose monitor carried it
	twin     *fsmpb.Transition // the model took it for a copy of this transition
	deferred bool              // the model left it to a snapshot
}

// maxParties bounds the connections of one call.
const maxParties = 64

// resolveParty gives a party the ID of its device, if it came with an alias.
func (t *txn) resolveParty(sw string, p *fsmpb.Party) {
	if p.GetKind() == fsmpb.Party_DEVICE {
		p.Id = t.DeviceID(sw, p.Id)
	}
}

// isDevice tells whether a party is known by a device's ID.
func isDevice(p *fsmpb.Party) bool {
	return p.GetKind() == fsmpb.Party_DEVICE && goodName(p.GetId())
}

// isParty tells whether a party is this device.
func isParty(p *fsmpb.Party, device string) bool { return isDevice(p) && p.Id == device }

// bothKnown tells whether both parties are devices.
func bothKnown(p, q *fsmpb.Party) bool { return isDevice(p) && isDevice(q) }

func deviceParty(id string) *fsmpb.Party {
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id}
}

// resolveEvent gives a call event with the IDs of its devices instead of their
// aliases; false if it doesn't say which call it is about, or says it in too many
// bytes. The event itself stays as it was: a hot standby compares it with its own.
func (src *source) resolveEvent(e *fsmpb.CallEvent) (*fsmpb.CallEvent, bool) {
	if !goodName(e.GetSubject().GetCall()) || len(e.Subject.Device) > maxName || len(e.Via) > maxName ||
		len(e.GetSecondaryOld().GetCall()) > maxName || len(e.GetSecondaryOld().GetDevice()) > maxName || len(e.Linkage) > maxName {
		return e, false
	}
	alias := func(p *fsmpb.Party) bool {
		return p.GetKind() == fsmpb.Party_DEVICE && src.DeviceID(src.sw, p.Id) != p.Id
	}
	if src.aliases.len() > 0 && (src.DeviceID(src.sw, e.Via) != e.Via || slices.ContainsFunc(partiesOf(e), alias)) {
		e = proto.CloneOf(e)
		e.Via = src.DeviceID(src.sw, e.Via)
		for _, p := range partiesOf(e) {
			src.resolveParty(src.sw, p)
		}
	}
	if src.level >= levelMended && (e.Type == fsmpb.EventType_DELIVERED || e.Type == fsmpb.EventType_ESTABLISHED) && isDevice(e.Device) {
		// Some switches name the caller's connection, though another device alerts or
		// answers.
		if caller := src.DeviceID(src.sw, e.Subject.Device); e.Device.Id != caller && isParty(e.Calling, caller) {
			e = proto.CloneOf(e)
			e.Subject.Device = e.Device.Id
		}
	}
	return e, true
}

// ofCaller is resolveEvent for a caller who gives no number: the call knows his connection.
func (src *source) ofCaller(c *Call, e *fsmpb.CallEvent) *fsmpb.CallEvent {
	if src.level < levelAgain || e.Type != fsmpb.EventType_DELIVERED && e.Type != fsmpb.EventType_ESTABLISHED || !isDevice(e.Device) || e.Device.Id == e.Subject.Device || src.outside(src.sw, e.Device.Id) {
		return e
	}
	if id := src.deviceOf(c, e.Subject.Device, e.Device); id != e.Device.Id && src.outside(src.sw, id) {
		e = proto.CloneOf(e)
		e.Subject.Device = e.Device.Id
	}
	return e
}

// partiesOf lists the devices that an event names as parties.
func partiesOf(e *fsmpb.CallEvent) []*fsmpb.Party {
	list := []*fsmpb.Party{e.Device, e.Calling, e.Called, e.LastRedirection, e.NewDestination, e.Other,
		e.NetworkCalling, e.NetworkCalled, e.Originating, e.GetData().GetOriginalCalled()}
	for _, i := range e.Connections {
		list = append(list, i.GetEndpoint())
	}
	return list
}

// deviceOf finds out whose connection a switch means. The device of a
// connection identifier may be written otherwise than the device's own ID
// (ECMA-269 allows identifiers that live only as long as the call), so the party
// that stands beside it in the message helps if there is one.
func (src *source) deviceOf(c *Call, written string, beside *fsmpb.Party) string {
	id := src.DeviceID(src.sw, written)
	if written != "" {
		for _, x := range c.GetConnections() {
			if x.SwitchDevice == written {
				return x.Device
			}
		}
		if connOf(c, id) != nil {
			return id
		}
		if _, ok := src.devices.find(src.sw, id); ok {
			return id
		}
	}
	if isDevice(beside) {
		return beside.Id
	}
	if !goodName(id) {
		return ""
	}
	return id
}

// subjectDevice is the device of the connection that an event is about; empty
// if it can't be known.
func (src *source) subjectDevice(c *Call, e *fsmpb.CallEvent) string {
	switch {
	case e.Type == fsmpb.EventType_CALL_CLEARED:
		return ""
	case e.Type == fsmpb.EventType_CONNECTION_CLEARED && e.Subject.Device != "":
		return src.deviceOf(c, e.Subject.Device, nil) // the releasing device need not be the one that is dropped
	}
	return src.deviceOf(c, e.Subject.Device, e.Device)
}

// writtenAs is what to remember of the way in which the switch wrote a device of the
// call. Of parties outside, that it wrote it at all (unnamed).
func (d *draft) writtenAs(written, device string) string {
	if written == device && (d.level < levelMended || !d.outside(d.c.Switch, device)) {
		return ""
	}
	return written
}
