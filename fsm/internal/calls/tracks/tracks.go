package tracks

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// The limits of the wait for snapshots. Beyond them, the evidence so far decides.
const (
	waitMS         = 5 * state.Second
	longestWaitMS  = 30 * state.Second // while the switch is starting monitors
	responseWaitMS = state.Second      // a T-Server waits only 5 s for a response
	maxWaiting     = 512               // facts of one switch
)

// Tables are the tables that this package changes. Of a switch it changes only RanksCalls.
type Tables struct {
	Waiting  state.Writer[string, *fsmpb.WaitingFact]
	Switches state.Writer[string, *fsmpb.Switch]
}

// Tracks holds the facts whose call IDs are undecided.
type Tracks struct {
	*state.Txn
	tables  Tables
	calls   *callmodel.Calls
	relay   *streams.Relay
	deliver func(*callmodel.Source, *fsmpb.Fact)
}

// New returns the layer. deliver gives a fact to the other layers.
func New(txn *state.Txn, w Tables, calls *callmodel.Calls, relay *streams.Relay, deliver func(*callmodel.Source, *fsmpb.Fact)) *Tracks {
	return &Tracks{Txn: txn, tables: w, calls: calls, relay: relay, deliver: deliver}
}

// Receive applies a fact, at once or when its call IDs are decided.
func (t *Tracks) Receive(src *callmodel.Source, f *fsmpb.Fact) {
	if !src.RanksCalls {
		t.convert(src)
	}
	if !src.RanksCalls || !src.ReusesCallIDs {
		t.deliver(src, f)
		return
	}
	if t.isOrdinary(src, f) {
		t.apply(src, f)
		return
	}
	switch device, voids := voidsCallIDs(src, f); {
	case voids:
		t.run(src, nil, func(r *row) bool { return device == "" || r.Device == device })
		t.apply(src, f)
		if device != "" && !f.GetMonitor().GetUp() { // no snapshot of it will come
			t.run(src, nil, nil)
		}
		if f.GetMonitor().GetUp() {
			t.restartWaits(src.Switch)
		}
	case f.GetInheritance() != nil:
		t.apply(src, f)
		t.run(src, nil, nil)
	default:
		t.admit(src, describe(src, f))
	}
}

// apply delivers a fact. If a hang-up leaves only connections from before a gap, the call may have ended, so
// its ID is void again.
func (t *Tracks) apply(src *callmodel.Source, f *fsmpb.Fact) {
	t.deliver(src, f)
	e := f.GetCall()
	if e.GetType() != fsmpb.EventType_CONNECTION_CLEARED || t.Level < state.LevelStaleConnections {
		return
	}
	if id := e.Subject.GetCall(); t.hasOnlyStaleConnections(src, id) {
		src.VoidCallID(id)
		t.relay.VoidCallID(src, id)
	}
}

// convert hands a switch over from the rules below LevelCallIdentity, once they hold none of its events.
// Its calls need no change: one without a valid ID is an orphan under both.
func (t *Tracks) convert(src *callmodel.Source) {
	if t.Level < state.LevelCallIdentity {
		return
	}
	for range streams.Holding(t.Data, src.Switch) {
		return
	}
	t.tables.Switches.Edit(t.Switches.At(src.Switch), func(s *fsmpb.Switch) { s.RanksCalls = true })
	src.RanksCalls = true
}

// isOrdinary is a short cut for most events: nothing waits, and they have no call ID, or their only one is
// known or starts a call.
func (t *Tracks) isOrdinary(src *callmodel.Source, f *fsmpb.Fact) bool {
	if t.WaitingFacts.Len() > 0 {
		return false
	}
	if f.GetAgent() != nil {
		return len(f.GetVerbatim().GetCalls()) == 0
	}
	e := f.GetCall()
	if e == nil || callmodel.IsMerger(e.Type) {
		return false
	}
	id := e.GetSubject().GetCall()
	if slices.ContainsFunc(f.GetVerbatim().GetCalls(), func(other string) bool { return other != id }) {
		return false
	}
	call := t.CallFor(src.Link.Name, id)
	c := t.Calls.At(call)
	if state.ConnOf(c, e.Via).GetEpoch() == src.Epoch {
		return src.IsCurrentID(c, id)
	}
	d, ok := t.DeviceByID(src.Switch, e.Via)
	if !ok || !t.Verified(d) || t.calls.IsAway(c) || src.IsRedial(c, e) || src.PredatesBacklog(c) {
		return false
	}
	return src.CallIDCurrent(call, id) || c == nil && t.startsCall(src, d, e)
}

// startsCall reports whether an event brings a call to a resynced device, and no orphan is a candidate for it.
func (t *Tracks) startsCall(src *callmodel.Source, d *fsmpb.Device, e *fsmpb.CallEvent) bool {
	hasOrphan := func(calls []uint64) bool {
		return slices.ContainsFunc(calls, func(id uint64) bool { return !src.HasCurrentID(t.Calls.At(id)) })
	}
	if !callmodel.CanStartCall(e.Type) || e.Subject.GetDevice() != d.Id || hasOrphan(d.Calls) || len(t.relay.Overdue(src, d.Id)) > 0 {
		return false
	}
	caller := &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: nameOf(src, e.Calling)}
	if callmodel.Originates(e.Type) {
		caller.Id = d.Id
	}
	calling, _ := t.DeviceByID(src.Switch, caller.Id)
	return caller.Id != "" && !hasOrphan(calling.GetCalls()) && !hasOrphan(t.CallsWithTrait(state.LinkageTrait(src.Switch, e.Linkage))) &&
		!hasOrphan(t.CallsWithTrait(state.PartyTrait(src.Switch, state.AsCaller, caller))) &&
		!hasOrphan(t.CallsWithTrait(state.PartyTrait(src.Switch, state.AsTransferrer, caller)))
}

// voidsCallIDs reports whether a fact may begin a gap, at a device or at all of them. No later snapshot can
// then identify the calls of earlier facts.
func voidsCallIDs(src *callmodel.Source, f *fsmpb.Fact) (device string, voids bool) {
	switch status := f.GetStatus().GetStatus(); {
	case f.GetMonitor() != nil:
		return src.DeviceID(src.Switch, f.GetMonitor().Device), true
	case f.GetLost() != nil:
		return src.DeviceID(src.Switch, f.GetLost().Device), true
	default:
		return "", status == state.StatusMessagesLost || status == state.StatusEnabled || status == state.StatusDisabled
	}
}

// admit applies a fact that depends on nothing undecided, and adds any other to those that wait.
func (t *Tracks) admit(src *callmodel.Source, r *row) {
	follows := t.followsWaitingFact(src, r)
	t.endReplaced(src, r)
	t.voidAnnounced(src, r)
	if !follows { // a forgotten ID may be an orphan's on this link
		t.relay.SeparateLives(r.Fact)
	}
	undecided := slices.ContainsFunc(r.Calls, func(id string) bool { return !t.isKnown(src, r, id) }) || t.lacksPrimary(src, r)
	snapshot := r.Fact.GetDeviceSnapshot()
	r.forced = !t.canWait(r)
	switch {
	case follows && streams.ViaOf(r.Fact) != "" && !r.forced && t.WaitingFacts.Len() < maxWaiting:
		if undecided { // the pass that releases its predecessors will judge it
			r.Awaited = []string{r.Device}
		}
		t.tables.Waiting.Put(proto.CloneOf(r.WaitingFact))
	case undecided, follows, snapshot != nil && t.WaitingFacts.Len() > 0:
		t.run(src, r, nil)
	default:
		t.apply(src, r.Fact)
	}
}

// followsWaitingFact reports whether a fact shares a device, a call ID or a recipient with one that waits.
func (t *Tracks) followsWaitingFact(src *callmodel.Source, r *row) bool {
	if t.WaitingFacts.Len() == 0 {
		return false
	}
	waitsAt := func(device string) bool { return t.WaitsAt(src.Switch, device) }
	waitsUnder := func(id string) bool { return t.WaitsUnder(src.Switch, id) }
	return waitsAt(r.Device) || slices.ContainsFunc(r.Calls, waitsUnder) || slices.ContainsFunc(recipientsOf(src, r), waitsAt)
}

// canWait reports whether a fact may wait for snapshots. Routing requests and other messages without a
// device have time limits and an order of their own.
func (t *Tracks) canWait(r *row) bool {
	if o := r.Fact.GetOutcome(); o != nil { // the ID of a call that a request has made is new
		service := t.Intents.At(o.Intent).GetRequest().GetService()
		return service != fsmpb.Service_MAKE_CALL && service != fsmpb.Service_CONSULTATION_CALL
	}
	s := r.Fact.GetDeviceSnapshot()
	return r.Device != "" && (s.GetError() == "" || s.UnknownDevice)
}

// restartWaits gives the waiting facts their whole time again when a monitor has started. A switch that is
// still starting monitors may not have reached the awaited devices, and is slow to return snapshots. The
// extra second limits the changes of a fact to one per second.
func (t *Tracks) restartWaits(sw string) {
	if t.Level < state.LevelSlowMonitors || t.WaitingFacts.Len() == 0 {
		return
	}
	due := t.TimeMS + waitMS
	for _, w := range slices.Collect(t.Waiting(sw)) {
		if w.DueMs < min(due, w.LatestMs) {
			t.tables.Waiting.Edit(w, func(w *fsmpb.WaitingFact) { w.DueMs = min(due+state.Second, w.LatestMs) })
		}
	}
	t.scheduleExpiry(sw)
}

// Expire handles the earliest deadline of a switch's waiting facts.
func (t *Tracks) Expire(sw string) { t.runInternal(sw, nil) }

// ReleaseResponse applies the response to an intent, if it waits. The intent would otherwise expire unanswered.
func (t *Tracks) ReleaseResponse(intent uint64) {
	if i, ok := t.Intents.Get(intent); ok && t.WaitingFacts.Len() > 0 {
		t.runInternal(i.Switch, func(r *row) bool { return r.Fact.GetOutcome().GetIntent() == intent })
	}
}

// Flush decides all waiting facts of a switch, before its epoch ends.
func (t *Tracks) Flush(sw string) { t.runInternal(sw, func(*row) bool { return true }) }

func (t *Tracks) runInternal(sw string, force func(*row) bool) {
	l := t.Links.At(t.Switches.At(sw).GetLink())
	for _, w := range slices.Collect(t.Waiting(sw)) {
		if w.Fact.Epoch != l.GetEpoch() { // the link or the switch has been deleted
			t.tables.Waiting.Delete(state.WaitingKey(w))
		}
	}
	if l != nil {
		src := t.calls.Source(sw, l, l.Epoch, l.LastOrdinal)
		t.run(&src, nil, force)
	}
}

// Awaited yields the devices of a switch whose snapshots waiting facts need. A device may repeat.
func Awaited(s *state.Data, sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		for w := range s.Waiting(sw) {
			for _, id := range w.Awaited {
				if d, ok := s.DeviceByID(sw, id); ok && !yield(d) {
					return
				}
			}
		}
	}
}

// listing returns the link's snapshot in a fact, or the response to a client's SnapshotDevice; otherwise nil.
// Both are evidence, but only the link's has all details and repairs a gap.
func listing(f *fsmpb.Fact) *fsmpb.DeviceSnapshot {
	if s := f.GetOutcome().GetReported(); s.GetCallsKnown() {
		return s
	}
	return f.GetDeviceSnapshot()
}

// describe finds a fact's device and call IDs.
func describe(src *callmodel.Source, f *fsmpb.Fact) *row {
	e, o := f.GetCall(), f.GetOutcome()
	w := &fsmpb.WaitingFact{
		Switch: src.Switch, Fact: f, DueMs: src.TimeMS + waitMS,
		Device: src.DeviceID(src.Switch, cmp.Or(streams.ViaOf(f), listing(f).GetDevice())),
	}
	if o != nil {
		w.DueMs = src.TimeMS + responseWaitMS
	} else if src.Level >= state.LevelSlowMonitors {
		w.LatestMs = src.TimeMS + longestWaitMS
	}
	add := func(ids ...string) {
		for _, id := range ids {
			if state.ValidName(id) && !slices.Contains(w.Calls, id) {
				w.Calls = append(w.Calls, id)
			}
		}
	}
	add(e.GetSubject().GetCall(), e.GetSecondaryOld().GetCall(), o.GetConnection().GetCall(), f.GetRouteRequested().GetCall().GetCall())
	for _, i := range slices.Concat(e.GetConnections(), o.GetConnections()) {
		add(i.GetNewConnection().GetCall(), i.GetOldConnection().GetCall())
	}
	for _, s := range listing(f).GetCalls() {
		if s.GetState() != fsmpb.ConnectionState_NULL {
			add(s.Call)
		}
	}
	add(f.GetVerbatim().GetCalls()...)
	if !state.ValidName(w.Device) {
		w.Device = ""
	}
	return &row{WaitingFact: w}
}
