package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/links/gaps"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Tables are the tables that this package changes.
type Tables struct {
	Subscriptions state.Writer[string, *fsmpb.Subscriptions]
	Journals      state.Writer[string, *fsmpb.Journal]
	Entries       state.HistoryWriter[*fsmpb.JournalEntry]
	CallRecords   state.Writer[uint64, *fsmpb.CallRecord]
	JoinedCalls   state.Writer[uint64, *fsmpb.JoinedCall]
	EndedCalls    state.HistoryWriter[*fsmpb.EndedCall]
	Webhooks      state.Writer[string, *fsmpb.Webhook]
}

// Journals keeps the journals of the switches to which nodes subscribe.
type Journals struct {
	*state.Txn
	tables  Tables
	calls   *callmodel.Calls
	devices *callmodel.Devices
	gaps    *gaps.Lists
	touched []uint64 // the calls that the present command has changed

	touchedDevices []deviceRef // the same for devices, with duplicates
	touchedJoined  []uint64    // and for joined calls

	encoded []byte // of the row that was stored last, which its table has copied
}

// New returns the journal layer.
func New(txn *state.Txn, w Tables, calls *callmodel.Calls, devices *callmodel.Devices, lists *gaps.Lists) *Journals {
	return &Journals{Txn: txn, tables: w, calls: calls, devices: devices, gaps: lists}
}

// Follow applies the feed's records after a position, which are those of one command or of one fact that has waited.
func (t *Journals) Follow(before state.Position) {
	if t.Journals.Len() == 0 {
		return
	}
	_ = t.Feed.After(before, func(x *fsmpb.Record) bool { // fails only after a reset, which restart handles
		if t.HasJournal(x.Switch) {
			t.add(x)
		}
		return true
	})
	t.linkSuccessors()
	t.endTouched()
	t.shareTouched()
	t.publishTouchedAgents()
}

// Applied handles the effects of a command that the feed does not show.
func (t *Journals) Applied(c *fsmpb.Command) {
	if c.GetFact() == nil {
		t.scheduleRetention()
	}
	if t.Journals.Len() == 0 {
		return
	}
	switch k := c.Kind.(type) {
	case *fsmpb.Command_RaiseLevel:
		t.followLevel()
	case *fsmpb.Command_Fact:
		sw := t.Links.At(k.Fact.Link).GetSwitch()
		t.followFact(sw, k.Fact)
		t.noteLostServer(sw, k.Fact)
		t.followServer(sw, k.Fact)
		switch {
		case t.HasJournal(sw) && t.reportsGap(sw, k.Fact.GetLost()):
			t.noteGap(sw)
		case k.Fact.GetDeviceSnapshot() != nil && t.decidesSuspended(sw, k.Fact.GetDeviceSnapshot().Device):
			t.noteGap(sw) // again, if the device has missed the resync
		case k.Fact.GetMonitor() != nil, k.Fact.GetDeviceSnapshot() != nil:
			t.checkResync(sw)
		}
	case *fsmpb.Command_Expire:
		if node := k.Expire.Key; k.Expire.Kind == fsmpb.DeadlineKind_ISLAND && !t.IslandArriving(node) {
			for sw := range t.AloneOn(node) {
				t.resync(sw.Name)
			}
		}
	case *fsmpb.Command_SwitchReady:
		if sw := k.SwitchReady.Switch; t.Switches.At(sw).GetReady() && !t.owesGap(sw) {
			t.closeOutage(sw)
		}
	case *fsmpb.Command_PutClient, *fsmpb.Command_DeleteClient:
		t.dropArchives()
	case *fsmpb.Command_BeginIsland:
		t.restart()
		t.markIsland()
	case *fsmpb.Command_Recover:
		t.skipSequences()
		t.restart()
		t.dropStale()
	case *fsmpb.Command_DeleteNode, *fsmpb.Command_DeleteSwitch, *fsmpb.Command_TakeStep:
		t.dropArchives()
		t.dropStale()
	}
}

func (t *Journals) add(x *fsmpb.Record) {
	t.touchDevices(x)
	if ch := changeOf(x); ch.GetReconstructed() && ch.Cause == callmodel.CauseTerminated && t.suspends(x.Switch) {
		t.suspend(ch.Call)
		return
	}
	if ch := x.GetCall(); ch.GetCause() == callmodel.CauseTerminated && t.neverReturned(t.get(ch.Call)) {
		t.touched = append(t.touched, ch.Call)
		return
	}
	id := callFoundBy(x)
	found := id != 0 && t.get(id) == nil && t.hasSuspended(x.Switch)
	fold(t.Data, t, x, timeOf(t.Data, t, x))
	if found && t.get(id) != nil {
		t.tables.CallRecords.Edit(t.get(id), func(c *fsmpb.CallRecord) { c.Found = true })
	}
	switch k := x.Kind.(type) {
	case *fsmpb.Record_Agent:
		if t.Level < state.LevelJournalAgents {
			t.append(x.Switch, &fsmpb.JournalEvent{Type: fsmpb.JournalEvent_AGENT, Device: k.Agent.Device, Agent: callmodel.AgentAfter(k.Agent)}, nil)
		}
	case *fsmpb.Record_Status:
		if k.Status.Status == state.StatusMessagesLost {
			t.noteGap(x.Switch)
		}
	case *fsmpb.Record_Link:
		t.linkChanged(x.Switch, k.Link.Up)
	}
}

// followLevel starts what a higher feature level adds to the journals.
func (t *Journals) followLevel() {
	for _, j := range slices.Collect(t.Journals.Values()) {
		if j.CoveredMs == 0 && t.Level >= state.LevelVisits {
			t.begin(j.Switch)
			t.publishCorrectedAgents(j.Switch)
			t.requestQueues(j.Switch)
		}
		if t.Level >= state.LevelAgentReach && t.Switches.At(j.Switch).GetHasServers() {
			t.publishAllAgents(j.Switch) // their queues may have changed
		}
		if j.Down || t.owesGap(j.Switch) {
			t.openOutage(j.Switch)
		}
	}
}

// begin notes from when a journal has all visits, and takes the switch's agents as they are.
func (t *Journals) begin(sw string) {
	if t.Level >= state.LevelVisits {
		t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { j.CoveredMs = t.Now().WallMS })
	}
	if !t.LinkUp(sw) {
		t.openOutage(sw)
	}
	t.gaps.NoLink(sw)
	t.GapsChanged(sw)
	t.adoptAgents(sw)
}

// NoteLink appends an event if a switch has become unreachable, or reachable again.
func (t *Journals) NoteLink(sw string, up bool) {
	if j := t.Journals.At(sw); j != nil && j.Down == up {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.Down = !up })
		event := fsmpb.JournalEvent_SWITCH_DOWN
		if up {
			event = fsmpb.JournalEvent_SWITCH_UP
		} else {
			t.openOutage(sw)
		}
		t.append(sw, &fsmpb.JournalEvent{Type: event}, &fsmpb.Before{Kind: &fsmpb.Before_SwitchUp{SwitchUp: !up}})
	}
}

// linkChanged handles the claim or the loss of a switch's link.
func (t *Journals) linkChanged(sw string, up bool) {
	t.noteLinkChange(sw)
	t.beginWithFirstLink(sw)
	for _, c := range t.at(sw, "") {
		t.touched = append(t.touched, c.Id) // below LevelSuspendedRecords, one without a call ends now
	}
	if up || !t.HasDeadline(fsmpb.DeadlineKind_FAILOVER, sw) {
		t.NoteLink(sw, up)
	}
	if up && t.Level >= state.LevelOneReset && t.owesGap(sw) {
		t.awaitResync(sw)
		t.checkResync(sw)
	}
}

func (t *Journals) get(id uint64) *fsmpb.CallRecord { return t.CallRecords.At(id) }

func (t *Journals) at(sw, device string) (list []*fsmpb.CallRecord) {
	if device == "" {
		return state.OfSwitch(t.CallRecords.Values(), sw)
	}
	d, _ := t.DeviceByID(sw, device)
	for _, id := range d.GetCalls() {
		if c := t.get(id); c != nil {
			list = append(list, c)
		}
	}
	return list
}

// put stores a record. A call starts once its destination is known, so that dial tone alone starts none.
func (t *Journals) put(r record) {
	if !t.putSegment(r, noEvent) {
		t.store(r)
	}
}

func (t *Journals) store(r record) {
	t.keepStateAtGap(r)
	if r.Sequence == 0 && r.Called != "" {
		r = t.emit(r, fsmpb.JournalEvent_STARTED, "")
	}
	t.tables.CallRecords.Put(r.CallRecord)
	t.touched = append(t.touched, r.Id)
}

func (t *Journals) publish(r record, kind fsmpb.JournalEvent_Type, device string) {
	if !t.putSegment(r, event{kind, device}) {
		t.store(t.emit(r, kind, device))
	}
}

// start appends the first event of a call, unless it has one.
func (t *Journals) start(r record) {
	if r.Sequence == 0 {
		t.emit(r, fsmpb.JournalEvent_STARTED, "")
	}
}

// emit appends an event of a call, after its start.
func (t *Journals) emit(r record, event fsmpb.JournalEvent_Type, device string) record {
	if r.Sequence == 0 && event != fsmpb.JournalEvent_STARTED {
		r = t.emit(r, fsmpb.JournalEvent_STARTED, "")
	}
	if r.Sequence++; r.Sequence == 1 {
		r.FirstEvent = t.Journals.At(r.Switch).Events.Last + 1
	}
	if !r.isDerived {
		t.takeData(r)
	}
	var before *fsmpb.Before
	if t.keepStateAtGap(r); r.AtGap != nil {
		before, r.AtGap = &fsmpb.Before{Kind: &fsmpb.Before_Call{Call: r.AtGap}}, nil
	}
	t.append(r.Switch, &fsmpb.JournalEvent{Type: event, Device: device, Call: r.withoutLegs(), MissedFrom: r.missedFrom, TimeMs: r.eventMS}, before)
	return r
}

// takeData gives a record its call's attached data, and reports whether that has changed.
func (t *Journals) takeData(r record) bool {
	c, ok := t.Calls.Get(r.Id)
	data := callmodel.AttachedData(c)
	if !ok || data == nil && r.Data == nil || proto.Equal(data, r.Data) {
		return false
	}
	r.Data, r.DataSequence = data, r.Sequence
	return true
}

// endTouched ends the records of the calls that the command has ended.
func (t *Journals) endTouched() {
	for _, id := range t.touched {
		switch c := t.get(id); {
		case c == nil || c.Suspended || t.Calls.At(id) != nil:
		case t.neverReturned(c):
			t.end(edit(t.Data, c, lastChange(c)))
		case !t.suspends(c.Switch) && c.Gap && (t.RecordsOnlyShown(c.Switch) || t.Level >= state.LevelGapList):
			t.end(edit(t.Data, c, lastChange(c))) // see timeOf
		case !t.suspends(c.Switch):
			t.end(edit(t.Data, c, t.Now()))
		case t.Level >= state.LevelSuspendedRecords:
			t.suspend(id)
		}
	}
	t.touched = t.touched[:0]
}

// neverReturned reports whether the model has ended a CSTA call that had left its last DN. The end was not
// seen, so the times of its record, which may be nil, stop at that exit.
func (t *Journals) neverReturned(c *fsmpb.CallRecord) bool {
	if c == nil || t.Level < state.LevelUnmonitoredQueues || !state.SpeaksCSTA(t.Switches.At(c.Switch)) {
		return false
	}
	atDN := func(p *fsmpb.CallParty) bool { return p.Dn && p.Left == 0 }
	return t.Calls.At(c.Id) == nil && !slices.ContainsFunc(c.Parties, atDN)
}

func (t *Journals) end(r record) {
	if t.endSegment(r) {
		return
	}
	t.keepStateAtGap(r)
	t.unsuspend(r)
	t.tables.CallRecords.Delete(r.Id)
	if len(r.Parties) == 0 {
		return // a call that only record 37205 has named
	}
	r.Into = t.RecordID(r.Into)
	t.finish(r)
}

// finish appends the last event of a record that applications see, and keeps the record.
func (t *Journals) finish(r record) {
	t.start(r)
	t.linkAcrossTrunk(r)
	r.end()
	t.keep(t.emit(r, fsmpb.JournalEvent_ENDED, "").CallRecord)
}

// resync follows a change of a switch's calls that the feed does not show.
func (t *Journals) resync(sw string) {
	if !t.HasJournal(sw) {
		return
	}
	t.publishAllAgents(sw)
	if t.adoptCalls(sw); t.Level < state.LevelOneReset {
		t.ReportGap(sw)
	} else {
		t.awaitResync(sw) // of the link that is claimed next
	}
}

// adoptCalls ends the records of a switch that have no call, and starts those that are missing.
func (t *Journals) adoptCalls(sw string) {
	for _, c := range t.at(sw, "") {
		if t.Calls.At(c.Id) == nil && !c.Suspended {
			r := edit(t.Data, c, t.Now())
			r.lost()
			t.end(r)
		}
	}
	for _, c := range state.OfSwitch(t.Calls.Values(), sw) {
		if len(c.Connections) == 0 || len(c.Deferred) > 0 {
			continue // its records follow
		}
		known := t.get(c.Id)
		if known == nil {
			known = newRecord(c.Id, sw, c.BeganMs+c.BeganOffsetMs, t.Now())
		}
		r := edit(t.Data, known, t.Now())
		t.unsuspend(r)
		r.adopt(c)
		if r.Sequence == 0 {
			t.publish(r, fsmpb.JournalEvent_STARTED, "")
		} else {
			t.publish(r, fsmpb.JournalEvent_UPDATED, "")
		}
	}
	t.touched = t.touched[:0]
	t.shareTouched()
}

// adopt takes a call's present state in place of the changes that led to it.
func (r record) adopt(c *fsmpb.Call) {
	ch := &fsmpb.CallChange{Calling: callmodel.CallingOf(c), Called: c.Called, Withheld: c.WithheldParties, Data: c.Data, Linkage: c.Linkage}
	for _, x := range c.Connections {
		ch.Heard = append(ch.Heard, &fsmpb.Hearer{Device: x.Device, State: x.State})
	}
	before := r.Parties
	r.setParties(ch)
	r.identify(ch)
	r.Gap = true
	r.merged(false)
	for _, x := range c.Connections {
		talks := x.State == fsmpb.ConnectionState_CONNECTED || x.State == fsmpb.ConnectionState_HOLD
		if c.Answered && talks && !state.IsParty(c.Calling, x.Device) {
			r.answer(x.Device)
		}
	}
	r.applyToVisits(ch, before, false)
	r.reconcileVisits()
}
