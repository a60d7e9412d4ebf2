package fsm

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// On a relayed switch each monitor's own copy of an event goes to that device's CSTA clients
// unchanged. The call model still applies every copy, for the other protocols and to suggest call
// IDs, but nothing that it concludes drops, duplicates or alters a copy.
//
//	relay.go         the setting, and the path of a fact
//	relaycall.go     the clients' call ID for each of the switch's
//	stream.go        what each device's stream has carried
//	repair.go        events that close a gap
//	relayrequest.go  requests and responses

// relay is the table of relayed calls.
type relay struct {
	*txn
	*table[uint64, *relayedCall]
}

func (t relay) on(sw string) bool { return t.switches.at(sw).GetRelayed() }

// configure turns the relay on or off as the switch's options say. Calls go on: streams start
// from the model, whose events the clients have received so far, and return to it.
func (t relay) configure(s *Switch) {
	on := t.level >= levelRelay && (s.Protocol == "" || s.Protocol == "csta") &&
		slices.ContainsFunc(s.Settings, func(o *fsmpb.Option) bool { return o.Name == "relay" && o.Value == "true" })
	if on == s.Relayed {
		return
	}
	if !on {
		t.returnToModel(s.Name)
	}
	t.switches.edit(s, func(s *Switch) { s.Relayed = on })
	for _, c := range ofSwitch(t.Calls(), s.Name) {
		t.adopt(c)
	}
}

// forget drops a switch's streams without an event.
func (t relay) forget(sw string) {
	for _, c := range ofSwitch(values(t.all()), sw) {
		t.delete(c.Id)
	}
	t.links.eachDevice(sw, func(d *Device) bool {
		return d.Gap || len(d.HeldEvents)+len(d.Owed)+len(d.MonitorData)+len(d.MonitorPrivate) > 0
	}, func(d *Device) {
		d.Gap, d.HeldEvents, d.Owed, d.MonitorData, d.MonitorPrivate = false, nil, nil, nil, nil
	})
}

// replaces reports whether relayed streams carry the switch's own message instead of a record of
// the model.
func (t relay) replaces(r *Record) bool {
	switch r.Kind.(type) {
	case *fsmpb.Record_Call:
		return !t.ownEvent && t.on(r.Switch)
	case *fsmpb.Record_Agent, *fsmpb.Record_Feature, *fsmpb.Record_Private:
		return t.relaying
	}
	return false
}

// fact gives a fact to the model and, on a relayed switch, to the stream that it belongs to.
func (t relay) fact(f *fsmpb.Fact) {
	src := &t.src
	src.verbatim, src.via = f.Verbatim, t.DeviceID(src.sw, viaOf(f))
	on := t.on(src.sw)
	t.relaying = on && f.Verbatim != nil
	ambiguous, subject := t.counters.Ambiguous, ""
	e := f.GetCall()
	if on && e != nil {
		subject = src.subjectOf(e)
	}
	src.apply(f)
	if e.GetCalling().GetKind() == fsmpb.Party_RESTRICTED {
		src.withheld(e)
	}
	t.relaying = false
	switch {
	case src.twin != nil && src.twin.Relayed != on:
		// The setting changed between two copies of one event. All copies go the way of the first.
		if !on {
			t.deliver(f)
		}
	case !on:
	case f.GetFromSwitch() != nil:
		t.emit(&Record{Switch: src.sw, Kind: &fsmpb.Record_FromSwitch{FromSwitch: &fsmpb.RelayedMessage{
			Message: f.GetFromSwitch(), Verbatim: t.translate(true), Epoch: src.epoch,
		}}})
	case e != nil || src.via != "" && f.Verbatim != nil:
		t.event(f, subject, t.counters.Ambiguous != ambiguous)
	}
}

// viaOf is the device whose monitor carried an event; empty if the fact is no event.
func viaOf(f *fsmpb.Fact) string {
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		return b.Call.GetVia()
	case *fsmpb.Fact_Agent:
		return b.Agent.GetVia()
	case *fsmpb.Fact_Feature:
		return b.Feature.GetVia()
	case *fsmpb.Fact_Private:
		return b.Private.GetVia()
	case *fsmpb.Fact_Other:
		return b.Other.GetVia()
	}
	return ""
}

// event delivers an event, or holds it back until a snapshot has identified its call.
func (t relay) event(f *fsmpb.Fact, subject string, ambiguous bool) {
	src := &t.src
	d, ok := t.devices.find(src.sw, src.via)
	if !ok || !t.devices.watched(src.sw, d.Id) || overruled(d, f) {
		return
	}
	if len(d.Owed) > 0 && f.GetAgent() != nil {
		d = t.devices.edit(d, func(d *Device) { d.Owed = nil })
	}
	if len(d.HeldEvents) > 0 || src.deferred && !t.identified(f) && (ambiguous || t.hasUnnamed(d)) {
		t.hold(d, f)
		return
	}
	t.carry(f, subject)
	t.deliver(f)
}

// overruled reports whether the configuration gives somebody other than the switch the say on
// what an event reports.
func overruled(d *Device, f *fsmpb.Fact) bool {
	switch f.GetFeature().GetType() {
	case fsmpb.EventType_BACK_IN_SERVICE, fsmpb.EventType_OUT_OF_SERVICE, fsmpb.EventType_PARTIALLY_IN_SERVICE:
		return d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH
	}
	return f.GetAgent() != nil && reports(d)
}

// deliver puts the present fact's event into the feed.
func (t relay) deliver(f *fsmpb.Fact) {
	r := &fsmpb.RelayedEvent{Device: t.src.via, Name: f.GetOther().GetName(), Verbatim: t.translate(false)}
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		if r.Type = b.Call.GetType(); r.Verbatim == nil { // the link read it before the relay was turned on
			r.Rebuilt = t.rebuild(b.Call)
		}
	case *fsmpb.Fact_Agent:
		r.Type = b.Agent.GetType()
	case *fsmpb.Fact_Feature:
		r.Type = b.Feature.GetType()
	case *fsmpb.Fact_Private:
		r.Type = fsmpb.EventType_PRIVATE_EVENT
	}
	var call *relayedCall
	if t.sited > 0 {
		call = t.byName(f.GetCall().GetSubject().GetCall())
	}
	t.emitEvent(t.src.sw, r, call)
}

func (t relay) emitEvent(sw string, r *fsmpb.RelayedEvent, call *relayedCall) {
	if t.sited > 0 {
		r.Sites = t.addSite(slices.Clone(call.GetSites()), sw, r.Device)
	}
	t.emit(&Record{Switch: sw, Kind: &fsmpb.Record_Relayed{Relayed: r}})
}

// translate gives the present fact's message the clients' call IDs; nil if it has no message.
// unwatched says that no monitor may report on its calls.
func (t relay) translate(unwatched bool) *fsmpb.Verbatim {
	v := t.src.verbatim
	if v == nil {
		return nil
	}
	ids := make([]uint64, len(v.Calls))
	for i, name := range v.Calls {
		ids[i] = t.idOf(name, unwatched)
	}
	return &fsmpb.Verbatim{Text: v.Text, Ids: ids, Secret: v.Secret}
}

// rebuild writes one monitor's copy from its fields.
func (t relay) rebuild(e *fsmpb.CallEvent) *fsmpb.CallChange {
	id := func(x *fsmpb.SwitchConn) uint64 {
		if x.GetCall() == "" {
			return 0
		}
		return t.idOf(x.Call, false)
	}
	call := id(e.Subject)
	ch := &t.changeOf(e, e.Subject.GetDevice(), t.calls.at(call).GetAnswered()).CallChange
	ch.Call, ch.State = call, fsmpb.ConnectionState_STATE_UNKNOWN
	if e.HasLocal {
		ch.State = e.Local
	}
	ch.SecondaryCall, ch.SecondaryDevice = id(e.SecondaryOld), e.SecondaryOld.GetDevice()
	for _, i := range e.Connections {
		ch.Connections = append(ch.Connections, &fsmpb.NewConnection{
			Call: id(i.GetNewConnection()), Device: i.GetNewConnection().GetDevice(),
			OldCall: id(i.GetOldConnection()), OldDevice: i.GetOldConnection().GetDevice(), Endpoint: i.GetEndpoint(),
		})
	}
	return ch
}

// monitored notes a monitor that came up at a relayed switch in d, which the caller owns. It
// reports false for a monitor that was started with other private data than clients want now.
func (t relay) monitored(d *Device, m *fsmpb.UpstreamMonitor) bool {
	switch {
	case !t.on(d.Switch):
	case !bytes.Equal(d.MonitorData, m.Data) && d.Monitors > 0:
		return false
	case !t.reported(d):
		d.Gap, d.MonitorPrivate = d.Gap || !m.Stood || m.Incomplete, m.Private
	}
	return true
}

// shares reports whether a client's monitor can use the device's monitor at the switch: all
// clients of one device must give the same private data.
func (t relay) shares(m *Monitor, data []byte) bool {
	d, ok := t.devices.find(m.Switch, m.Device)
	return !ok || !t.on(m.Switch) || bytes.Equal(d.MonitorData, data) ||
		!hasAny(t.monitors.on(m.Switch, m.Device), func(*Monitor) bool { return true })
}

// monitorWith has the device's monitor at the switch restarted if it has other private data.
func (t relay) monitorWith(d *Device, data []byte) *Device {
	if !t.on(d.Switch) || bytes.Equal(d.MonitorData, data) {
		return d
	}
	return t.devices.edit(d, func(d *Device) {
		d.MonitorData, d.MonitorPrivate, d.MonitoredEpoch, d.VerifiedEpoch = data, nil, 0, 0
	})
}

// maxOwed bounds the agent events that a device's stream may lack.
const maxOwed = 4

// owe remembers an agent's change that the model learnt from another monitor or from a query. The
// device's own copy normally follows; after a gap it is synthesised.
func (t relay) owe(sw string, ch *fsmpb.AgentChange) {
	d, ok := t.devices.find(sw, ch.Device)
	if !t.relaying || !ok || ch.Device == t.src.via || !t.devices.watched(sw, d.Id) {
		return
	}
	owed := proto.CloneOf(ch)
	owed.Reconstructed, owed.Private = true, nil
	t.devices.edit(d, func(d *Device) {
		d.Owed = append(slices.Clone(d.Owed[max(len(d.Owed)-maxOwed+1, 0):]), owed)
	})
}
