package streams

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Relay changes the relayed calls, and emits the records of relayed streams.
type Relay struct {
	*state.Txn
	table       state.Writer[uint64, *fsmpb.RelayedCall]
	switchTable state.Writer[string, *fsmpb.Switch]
	calls       *callmodel.Calls
	devices     *callmodel.Devices

	message       // of the entry's latest fact
	relaying bool // between Receive and Forward of a fact that carries a message
}

// message is what the relay needs of one fact.
type message struct {
	src      *callmodel.Source
	verbatim *fsmpb.Verbatim // the switch's message, if the fact carries it
	via      string          // the device whose monitor received it
	queried  string          // the device of a snapshot or a response
}

// Tables are the tables that the relay changes. Of a switch it changes only Relayed.
type Tables struct {
	RelayedCalls state.Writer[uint64, *fsmpb.RelayedCall]
	Switches     state.Writer[string, *fsmpb.Switch]
}

// New returns a relay on top of a call model.
func New(txn *state.Txn, w Tables, calls *callmodel.Calls, devices *callmodel.Devices) *Relay {
	return &Relay{Txn: txn, table: w.RelayedCalls, switchTable: w.Switches, calls: calls, devices: devices}
}

// Configure turns the relay on or off as the switch's options say. Calls go on: streams start
// from the model, whose events the clients have received so far, and return to it.
func (t *Relay) Configure(s *fsmpb.Switch) {
	on := t.Level >= state.LevelRelay && state.SpeaksCSTA(s) &&
		slices.ContainsFunc(s.Settings, func(o *fsmpb.Option) bool { return o.Name == "relay" && o.Value == "true" })
	if on == s.Relayed {
		return
	}
	if on {
		t.calls.ReleaseOvertaking(s.Name)
	} else {
		t.returnToModel(s.Name)
	}
	t.switchTable.Edit(t.Switches.At(s.Name), func(s *fsmpb.Switch) { s.Relayed = on })
	for _, c := range state.OfSwitch(t.Calls.Values(), s.Name) {
		t.Adopt(c)
	}
}

// Discard drops a switch's streams without an event.
func (t *Relay) Discard(sw string) {
	for _, c := range state.OfSwitch(t.RelayedCalls.Values(), sw) {
		t.table.Delete(c.Id)
	}
	t.devices.EditEach(sw, func(d *fsmpb.Device) bool {
		return d.Gap || len(d.HeldEvents)+len(d.Owed)+len(d.MonitorData)+len(d.MonitorPrivate) > 0
	}, func(d *fsmpb.Device) {
		d.Gap, d.HeldEvents, d.Owed, d.MonitorData, d.MonitorPrivate, d.MonitorDataAdds = false, nil, nil, nil, nil, false
	})
}

// SetSource starts a fact, or with nil an entry.
func (t *Relay) SetSource(src *callmodel.Source) { t.message = message{src: src} }

// Receive takes a fact's message before the other layers apply the fact. It returns the device
// that a call event is about, because applying the event may remove that device's connection.
func (t *Relay) Receive(f *fsmpb.Fact) (subject string) {
	t.verbatim, t.via = f.Verbatim, t.DeviceID(t.src.Switch, ViaOf(f))
	on := t.Relayed(t.src.Switch)
	t.relaying = on && f.Verbatim != nil
	if on && t.src.RanksCalls {
		t.SeparateLives(f)
	} else if on {
		t.prepareFor(f)
	}
	if e := f.GetCall(); on && e != nil {
		return t.src.SubjectOf(e)
	}
	return ""
}

// Relaying reports whether the fact being applied carries a message for relayed streams.
func (t *Relay) Relaying() bool { return t.relaying }

// Forward puts a fact's message into its stream, after the other layers have applied the fact.
func (t *Relay) Forward(f *fsmpb.Fact, subject string, v callmodel.Verdict) {
	t.relaying = false
	switch on := t.Relayed(t.src.Switch); {
	case v.CopyOf != nil && v.CopyOf.Relayed != on:
		// The setting changed between two copies of one event. All copies go the way of the first.
		if !on {
			t.deliver(f)
		}
	case !on:
	case f.GetFromSwitch() != nil:
		t.Emit(&fsmpb.Record{Switch: t.src.Switch, Kind: &fsmpb.Record_FromSwitch{FromSwitch: &fsmpb.RelayedMessage{
			Message: f.GetFromSwitch(), Verbatim: t.Translate(true), Epoch: t.src.Epoch,
		}}})
	case f.GetCall() != nil || t.via != "" && f.Verbatim != nil:
		t.forwardEvent(f, subject, v)
	}
}

// ViaOf is the device whose monitor carried an event; empty if the fact is no event.
func ViaOf(f *fsmpb.Fact) string {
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

// forwardEvent delivers an event.
func (t *Relay) forwardEvent(f *fsmpb.Fact, subject string, v callmodel.Verdict) {
	src := t.src
	d, ok := t.DeviceByID(src.Switch, t.via)
	if !ok || !t.Watched(src.Switch, d.Id) || overruled(d, f) {
		return
	}
	if len(d.Owed) > 0 && f.GetAgent() != nil {
		missing := t.precedeAgent(d, f)
		t.devices.Edit(d, func(d *fsmpb.Device) { d.Owed = nil })
		for _, m := range missing {
			t.forwardEvent(m, "", callmodel.Verdict{})
		}
		d, _ = t.DeviceByID(src.Switch, t.via)
	}
	if !src.RanksCalls && t.mustHold(d, f, v) {
		t.hold(d, f)
	} else if t.carry(d, f, subject) {
		t.deliver(f)
	}
}

// overruled reports whether an event's service or agent state is configured to come from a source
// other than the switch.
func overruled(d *fsmpb.Device, f *fsmpb.Fact) bool {
	switch f.GetFeature().GetType() {
	case fsmpb.EventType_BACK_IN_SERVICE, fsmpb.EventType_OUT_OF_SERVICE, fsmpb.EventType_PARTIALLY_IN_SERVICE:
		return d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH
	}
	return f.GetAgent() != nil && callmodel.SelfReporting(d)
}

// deliver puts the present fact's event into the feed.
func (t *Relay) deliver(f *fsmpb.Fact) {
	if e := f.GetAgent(); e != nil && f.Verbatim == nil {
		t.synthesiseAgent(t.src.Switch, &fsmpb.AgentChange{
			Type: e.Type, Device: e.Device, AgentId: e.AgentId, Group: e.Group, Cause: e.Cause, Pending: e.Pending,
			Site: t.SiteAt(t.src.Switch, e.Device), Reconstructed: true,
		})
		return
	}
	r := &eventRecord{Device: t.via, Name: f.GetOther().GetName()}
	r.Verbatim = t.translateInto(&r.translation, false)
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
	var call *fsmpb.RelayedCall
	if t.Sited > 0 {
		call = t.byCallID(f.GetCall().GetSubject().GetCall())
	}
	t.emitEvent(t.src.Switch, r, call)
}

// eventRecord allocates a relayed event's record with all its parts at once.
type eventRecord struct {
	fsmpb.RelayedEvent
	record      fsmpb.Record
	kind        fsmpb.Record_Relayed
	at          fsmpb.Position
	translation translation
}

// translation is a message with room for the usual single call ID.
type translation struct {
	verbatim fsmpb.Verbatim
	ids      [1]uint64
}

func (t *Relay) emitEvent(sw string, r *eventRecord, call *fsmpb.RelayedCall) {
	if t.Sited > 0 {
		r.Sites = t.AddSite(slices.Clone(call.GetSites()), sw, r.Device)
	}
	r.kind.Relayed = &r.RelayedEvent
	r.record.Switch, r.record.Kind = sw, &r.kind
	t.EmitAt(&r.record, &r.at)
}

// Translate gives the present fact's message the clients' call IDs, or returns nil if it has no
// message. unwatched means that its calls may have no monitored party.
func (t *Relay) Translate(unwatched bool) *fsmpb.Verbatim {
	return t.translateInto(new(translation), unwatched)
}

func (t *Relay) translateInto(to *translation, unwatched bool) *fsmpb.Verbatim {
	v := t.verbatim
	if v == nil {
		return nil
	}
	ids := to.ids[:0]
	for _, name := range v.Calls {
		ids = append(ids, t.idOf(name, unwatched))
	}
	to.verbatim = fsmpb.Verbatim{Text: v.Text, Ids: ids, Secret: v.Secret}
	return &to.verbatim
}

// rebuild writes one monitor's copy from its fields.
func (t *Relay) rebuild(e *fsmpb.CallEvent) *fsmpb.CallChange {
	id := func(x *fsmpb.SwitchConn) uint64 {
		if x.GetCall() == "" {
			return 0
		}
		return t.idOf(x.Call, false)
	}
	call := id(e.Subject)
	ch := t.src.ChangeOf(e, e.Subject.GetDevice(), t.Calls.At(call).GetAnswered())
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

// MonitorStarted notes a monitor that came up at a relayed switch in d, which the caller owns. It
// reports false for a monitor that was started with other private data than clients want now.
func (t *Relay) MonitorStarted(d *fsmpb.Device, m *fsmpb.UpstreamMonitor) bool {
	switch {
	case !t.Relayed(d.Switch):
	case !bytes.Equal(d.MonitorData, m.Data) && d.Monitors > 0:
		return false
	case !t.Reported(d):
		d.Gap, d.MonitorPrivate = d.Gap || !m.Stood || m.Incomplete, m.Private
	}
	return true
}

// CanShareMonitor reports whether a client's monitor can use the device's monitor at the switch: all
// clients of one device must give the same private data, unless it only adds events to a monitor without any.
func (t *Relay) CanShareMonitor(m *fsmpb.Monitor, c *fsmpb.StartMonitor) bool {
	d, ok := t.DeviceByID(m.Switch, m.Device)
	adds := t.Level >= state.LevelAddedMonitorData && c.DataAdds && len(d.GetMonitorData()) == 0
	return !ok || !t.Relayed(m.Switch) || bytes.Equal(d.MonitorData, c.Data) || adds || joinsAddedData(d, c) ||
		!state.Any(t.MonitorsOn(m.Switch, m.Device), func(*fsmpb.Monitor) bool { return true })
}

// joinsAddedData reports whether a client without private data meets a monitor whose data only adds events.
func joinsAddedData(d *fsmpb.Device, c *fsmpb.StartMonitor) bool {
	return d.MonitorDataAdds && len(c.Data) == 0
}

// SetMonitorData has the device's monitor at the switch restarted if a client needs other private data.
func (t *Relay) SetMonitorData(d *fsmpb.Device, c *fsmpb.StartMonitor) *fsmpb.Device {
	same, adds := bytes.Equal(d.MonitorData, c.Data), t.Level >= state.LevelAddedMonitorData && c.DataAdds
	if !t.Relayed(d.Switch) || joinsAddedData(d, c) || same && adds == d.MonitorDataAdds {
		return d
	}
	return t.devices.Edit(d, func(d *fsmpb.Device) {
		if d.MonitorDataAdds = adds; !same {
			t.devices.BeginRestart(d)
			d.MonitorData, d.MonitorPrivate, d.MonitoredEpoch, d.VerifiedEpoch = c.Data, nil, 0, 0
		}
	})
}

// maxOwed bounds the agent events that a device's stream may lack.
const maxOwed = 4

// AgentChanged remembers an agent's change that the model learnt from another monitor or from a query. The
// device's own copy normally follows; after a gap it is synthesised.
func (t *Relay) AgentChanged(sw string, ch *fsmpb.AgentChange) {
	d, ok := t.DeviceByID(sw, ch.Device)
	if !t.relaying || !ok || ch.Device == t.via && !(ch.Reconstructed && d.EventsLost) || !t.Watched(sw, d.Id) {
		return
	}
	owed := proto.CloneOf(ch)
	owed.Reconstructed, owed.Private = true, nil
	t.devices.Edit(d, func(d *fsmpb.Device) {
		d.Owed = append(slices.Clone(d.Owed[max(len(d.Owed)-maxOwed+1, 0):]), owed)
	})
}

// returnToModel prepares the clients for the model's events: it ends the calls that the model
// does not have under the same ID, and announces those that it has under another one.
func (t *Relay) returnToModel(sw string) {
	for _, d := range slices.Collect(Holding(t.Data, sw)) {
		t.release(d, true)
	}
	for _, c := range state.OfSwitch(t.RelayedCalls.Values(), sw) {
		for _, p := range c.Parts {
			if !state.Present(p) || c.Model == c.Id && (state.ConnOf(t.Calls.At(c.Id), p.Device) != nil || t.calls.LeftRecently(t.goneFrom(c.Id, p.Device))) {
				continue
			}
			t.clear(c, p)
			m := t.Calls.At(c.Model)
			for _, e := range callmodel.StepsBetween(fsmpb.ConnectionState_NULL, state.ConnOf(m, p.Device).GetState(), state.IsParty(m.GetCalling(), p.Device)) {
				t.synthesise(c, p.Device, &fsmpb.CallChange{
					Type: e.Type, Call: m.Id, Device: p.Device, State: e.To, Cause: callmodel.CauseOf(e.Type), Calling: callmodel.CallingOf(m), Called: m.Called, Reconstructed: true,
				})
			}
		}
	}
	t.Discard(sw)
}

// goneFrom is a device's former connection in the model's call, live or retired.
func (t *Relay) goneFrom(call uint64, device string) *fsmpb.Connection {
	return cmp.Or(state.ConnIn(t.Calls.At(call).GetGone(), device), state.ConnIn(t.Tombstones.At(call).GetGone(), device))
}
