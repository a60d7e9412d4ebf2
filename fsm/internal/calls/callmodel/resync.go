package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A device snapshot is a fact that spans from the ordinal at which it was requested to its own. It
// does not change a connection that had an event inside that span, because the switch may have taken
// it before or after the event. The snapshot is then repeated, and after a few tries clients receive
// messagesLost.

// resync applies one device snapshot.
type resync struct {
	*Source
	device    string
	began     uint64
	outdated  map[string]bool // see Comparison
	doubts    []*fsmpb.Doubt
	peers     []string        // the other parties of the device's calls before a snapshot in a gap
	conflict  bool            // this snapshot cannot settle everything
	detailed  map[uint64]bool // calls whose parties the snapshot lists; never ranged over
	ambiguous map[uint64]bool // calls that match several of the snapshot's; never ranged over
}

func (src *Source) DeviceSnapshot(s *fsmpb.DeviceSnapshot) {
	d, ok := src.Device(src.Switch, s.Device)
	if !ok || !src.Watched(src.Switch, d.Id) {
		return // no longer watched
	}
	src.audit = d.Audit
	if d.Audit && !d.EventsLost && src.Level >= state.LevelLocalGaps {
		src.stuckAt = d.Id
	}
	defer func() { src.audit, src.stuckAt = false, "" }()
	r := &resync{Source: src, device: d.Id, began: s.Began, detailed: make(map[uint64]bool), ambiguous: make(map[uint64]bool), outdated: make(map[string]bool)}
	if src.Server != "" {
		r.ofServer(s)
		return
	}
	if s.CallsKnown {
		defer r.checkLaterReturn()
		defer r.storeDoubts()
	}
	if d.EventsLost {
		r.peers = src.peersOf(d)
	}
	r.learnFromSnapshot(s.Calls)
	if r.postpone(s) || r.revealsGap(s) {
		return
	}
	if s.CallsKnown && len(src.overtaking(d.Id)) > 0 {
		src.releaseOvertaking(d.Id)
		d = r.current()
	}
	featuresOnly := src.Level >= state.LevelFeatureSnapshots && !s.CallsKnown && !s.UnknownDevice && s.Error == ""
	before := src.Feed.Last()
	unreadInGap := false
	switch {
	case featuresOnly:
	case s.UnknownDevice:
		r.compare(nil)
	case !s.CallsKnown || s.Error != "":
		r.conflict = true
	case d.DeferredEpoch == src.Epoch && d.DeferredOrdinal > s.Began:
		// An event inside the span was deferred, and the snapshot may predate it.
		r.conflict, unreadInGap = true, src.InGap(d.Id)
	default:
		if len(s.Calls) > 0 {
			src.inferService(d.Id)
		}
		r.compare(s.Calls)
	}
	r.noteCorrectionsSince(before)
	believed := r.believesFeatures(s) // before the repair ends a gap
	if !featuresOnly && src.Relayed(src.Switch) {
		c := Comparison{Device: r.device, Snapshot: s, Conflict: r.conflict, Ambiguous: r.ambiguous, Outdated: r.outdated}
		if r.HasCompleteStream(r.current()) {
			c.Persists = r.persists
		}
		r.calls.notify.Streams.Repair(c)
	}
	if believed {
		r.features(s)
	} else if featuresOnly { // only a snapshot with calls keeps a doubt
		src.devices.Recheck(state.DeviceKey(src.Switch, d.Id))
	}
	isLate := r.isLateRepair(before)
	switch {
	case !featuresOnly:
		r.conclude()
	case r.conflict && src.Level >= state.LevelDoubtedQueries && src.StillVerified(d):
		src.devices.Recheck(state.DeviceKey(src.Switch, d.Id)) // an event in the span casts no doubt on the calls
	case r.conflict:
		src.RequestSnapshots(d.Id)
	}
	if isLate {
		src.ReportGap(r.current(), "the gap of device "+d.Id+" was repaired late")
	}
	if unreadInGap {
		r.resyncIfOutOfTries()
	}
}

// resyncIfOutOfTries starts a new round of snapshots if an unread one has ended the device's gap. The device
// still has its calls from before the gap, and no event will clear those that have ended. The new round is
// outside the gap, so only another gap causes a third.
func (r *resync) resyncIfOutOfTries() {
	if r.Level >= state.LevelUnreadSnapshots && !r.InGap(r.device) {
		r.devices.Edit(r.current(), MarkForResync)
	}
}

// features applies a snapshot's agents and features.
func (r *resync) features(s *fsmpb.DeviceSnapshot) {
	before := r.Feed.Last()
	if s.AgentsKnown {
		r.agents(s.Agents)
	}
	r.queues(s.Queues)
	r.members(s)
	if s.DndKnown {
		r.dnd(s.Dnd)
	}
	if s.ForwardingKnown {
		r.forwarding(s.Forwarding)
	}
	r.noteCorrectionsSince(before)
	if !r.conflict {
		r.calls.notify.Intents.FeaturesReported(r.current(), FeatureReport{Agents: s.AgentsKnown, DND: s.DndKnown, AllForwarding: s.ForwardingKnown})
	}
}

// current returns the device's present state. A watched device always exists.
func (r *resync) current() *fsmpb.Device { return r.Devices.At(state.DeviceKey(r.Switch, r.device)) }

// compare reconciles the device's connection in every call with the snapshot.
func (r *resync) compare(list []*fsmpb.SnapshotCall) {
	if !r.applyMergers(list) {
		r.conflict = true
		return
	}
	reported := r.read(list)
	for _, c := range r.match(reported) {
		if !r.ambiguous[c.Id] && r.ServerOf(c) == r.Server && r.believesAbsence(c, reported) {
			r.drop(c)
		}
	}
	for _, s := range reported {
		if s.call == nil || s.skip {
			continue
		}
		if c, ok := r.Calls.Get(s.call.Id); ok {
			d := r.edit(c)
			d.setCallID(s.Call)
			r.reconcile(d, s)
		}
	}
	for _, s := range reported {
		if s.call == nil && !s.skip {
			r.addFound(s)
		}
	}
}

// drop clears the device's connection in a call that the snapshot lacks.
func (r *resync) drop(c *fsmpb.Call) {
	x := state.ConnOf(c, r.device)
	if touchedSince(r.Source, x, r.began) {
		r.conflict = true
		return
	}
	r.resyncOtherParties(c)
	d := r.edit(c)
	d.clearStuck(r.device)
	if len(d.c.Connections) > 0 && !r.calls.HasWatchedParty(d.c) && r.mayHaveMoved(c) && r.resyncPending(r.device) {
		// The call may have moved to a device that has not been resynced yet.
		d.put()
		r.calls.ExpireIn(c.Id, r.Settings.TombstoneMs)
		return
	}
	d.putOrEnd(CauseTerminated)
}

// resyncOtherParties requests snapshots of a stuck call's other parties, about which this snapshot
// says nothing.
func (r *resync) resyncOtherParties(c *fsmpb.Call) {
	if r.Level < state.LevelResyncOtherParties {
		return
	}
	for _, x := range c.Connections {
		if x.Device == r.device {
			continue
		}
		r.devices.KeepDue(c.Switch, x.Device)
		if d, ok := r.DeviceByID(c.Switch, x.Device); ok && r.Verified(d) {
			r.devices.Edit(d, func(d *fsmpb.Device) {
				d.VerifiedEpoch, d.Tries = 0, 0
				d.Audit = d.Audit || r.stuckAt != ""
			})
		}
	}
}

// addFound creates a call that began during a gap.
func (r *resync) addFound(s *snapshotCall) {
	if s.State == fsmpb.ConnectionState_STATE_UNKNOWN {
		r.conflict = true
		return
	}
	lingered := r.lingeredCall(s.Call, s.Linkage, r.device)
	d := r.expected(s)
	if d == nil {
		d = r.newCall(s.Call)
	}
	d.unseen = true
	d.c.Epoch = 0 // until all its parties are verified
	d.c.LinkedTo = cmp.Or(s.continues, r.endedWith(s.Linkage), lingered)
	if b := r.departedWith(s.Linkage); b != nil {
		d.inherit(b)
	}
	r.Counters.FoundCalls++
	s.call = d.c
	r.reconcile(d, s)
}

// endedWith finds the newest call that ended with a linkage ID; 0 if none did.
func (r *resync) endedWith(linkage string) (id uint64) {
	if linkage == "" {
		return 0
	}
	for _, b := range state.OfSwitch(r.Tombstones.Values(), r.Switch) {
		if b.Linkage == linkage && b.Into == 0 {
			id = b.Call
		}
	}
	return id
}

// reconcile brings a call to the snapshot's state.
func (r *resync) reconcile(d *draft, s *snapshotCall) {
	c := d.c
	if r.Level >= state.LevelCallIDReuse && r.lacksCaller(s, c) {
		c.Calling = s.Calling // the ID now belongs to another call
		updateParty(&c.Called, s.Called)
	}
	if r.RanksCalls && r.InGap(r.device) {
		d.skipOwnConference(r.device)
	}
	completeParty(&c.Calling, s.Calling)
	d.noteWithheld(r.device, s.Calling, s.Withheld)
	completeParty(&c.Called, s.Called)
	d.setLinkage(s.Linkage)
	d.addJoinedLinkages(s.Joined)
	c.NoControl = c.NoControl || s.NoControl
	if len(c.Connections) == 0 {
		r.farEnd(d, s)
	}
	parties := r.parties(d, s)
	if s.Detailed {
		r.detailed[c.Id] = true
		for _, x := range slices.Clone(c.Connections) {
			judged := !s.unnamed || r.Watched(c.Switch, x.Device)
			if x.Device == r.device || !judged || slices.ContainsFunc(parties, func(p partyState) bool { return p.device == x.Device }) {
				continue
			}
			if touchedSince(r.Source, x, r.began) {
				r.conflict = true
				continue
			}
			d.clearStuck(x.Device)
		}
	}
	for _, p := range parties {
		r.reconcileParty(d, p)
	}
	r.reconcileRecordings(d, s)
	if s.Data != nil {
		was := c.Data
		data, n := limitData(s.Data, int(r.Settings.CallDataBytes))
		r.Counters.DataCut += uint64(n)
		switch d.addData(data); {
		case sameData(was, c.Data) || len(c.Connections) == 0:
		case d.existed && !r.believesData(c):
			c.Data = was
		default:
			d.emitData(r.device, data)
		}
	}
	if len(c.Connections) > 0 || d.existed {
		d.putOrEnd(CauseTerminated)
	}
}

// lacksCaller reports whether a snapshot lists all parties of a call, and the model's caller is not among them.
func (r *resync) lacksCaller(s *snapshotCall, c *fsmpb.Call) bool {
	isCaller := func(p *fsmpb.SnapshotParty) bool { return r.partyOf(c, p) == c.Calling.Id }
	return s.Detailed && !c.Merged && state.BothKnown(s.Calling, c.Calling) && !slices.ContainsFunc(s.Parties, isCaller)
}

// farEnd adds the far party to a new call whose snapshot lists no parties, because no event will
// report an external one.
func (r *resync) farEnd(d *draft, s *snapshotCall) {
	if s.Detailed || s.far == "" || s.far == r.device || state.IsParty(d.c.Calling, r.device) {
		return
	}
	switch s.State {
	case fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_QUEUED_STATE:
		if !state.IsDevice(d.c.Calling) {
			d.c.Calling = state.DeviceParty(s.far)
		}
		fallthrough
	case fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_HOLD:
		d.set(s.far, "", fsmpb.ConnectionState_CONNECTED)
	}
}

// reconcileParty brings one party to the snapshot's state.
func (r *resync) reconcileParty(d *draft, p partyState) {
	d.setSwitchDevice(p.device, p.written)
	x := state.ConnOf(d.c, p.device)
	held := x.GetState()
	switch {
	case p.state == fsmpb.ConnectionState_STATE_UNKNOWN || p.state == fsmpb.ConnectionState_NULL || x != nil && held == p.state:
		return
	case touchedSince(r.Source, x, r.began), x == nil && touchedSince(r.Source, state.ConnIn(d.c.Gone, p.device), r.began):
		r.conflict = true
		return
	case r.inUserOrder() && LeftAndReturned(held, p.state) && r.current().Tries == 0 && r.Settings.SnapshotTries > 1:
		r.conflict = true // it may answer an earlier leader's request, and so predate its span
		return
	case x == nil && len(d.c.Connections) >= state.MaxParties:
		r.Counters.Illegal++
		return
	}
	caller := state.IsParty(d.c.Calling, p.device)
	unwatchedCaller := caller && len(d.c.Connections) == 0 && p.device != r.device && !r.Watched(d.c.Switch, p.device)
	if x == nil && (unwatchedCaller || p.state != fsmpb.ConnectionState_ALERTING && r.calls.isAnonymousCaller(d.c, p.device)) {
		d.set(p.device, p.written, p.state)
		return
	}
	if held != fsmpb.ConnectionState_NULL || !r.isFirstSnapshot() {
		d.emitUnsynced(p.device, held, p.state, false)
	}
	if x == nil && p.device == r.device && r.inUserOrder() { // its next exit is no copy of an earlier one
		d.skipEarlierTransitions(p.device)
	}
	d.reconstruct(held, p, caller)
}

// reconstruct emits the missing events that lead a party from state held to its present state.
func (d *draft) reconstruct(held fsmpb.ConnectionState, p partyState, caller bool) {
	d.unseen = true
	if d.InGap(p.device) && LeftAndReturned(held, p.state) {
		d.clear(p.device, CauseTerminated)
		held = fsmpb.ConnectionState_NULL
	}
	for _, e := range StepsBetween(held, p.state, caller) {
		d.c.Answered = d.c.Answered || e.Type == fsmpb.EventType_ESTABLISHED
		d.step(d.reconstructed(e.Type, p.device), p.written, e.To, "", false)
	}
}

// isFirstSnapshot reports whether the device has never been resynced, so that its calls predate its
// monitor and were not missed.
func (r *resync) isFirstSnapshot() bool {
	return r.Level >= state.LevelFirstSnapshot && !r.current().Compared
}

// conclude marks the device as verified, or leaves it for another try.
func (r *resync) conclude() {
	d := state.CopyDevice(r.current())
	inAudit := r.AwaitsAudit(d)
	if r.conflict {
		d.Tries++
		if d.Tries < r.Settings.SnapshotTries {
			r.devices.Put(d)
			return
		}
		// No snapshot could settle the device: report the gap and continue.
		r.Counters.LostReports++
		if len(r.overtaking(d.Id)) > 0 {
			r.releaseOvertaking(d.Id)
			r.BeginGap(d.Id)
			d = state.CopyDevice(r.current())
		}
	}
	r.concludeRestart(d)
	r.report(d)
	d.EventsLost = r.current().EventsLost
	d.Unrepaired = r.current().Unrepaired && (r.conflict || len(r.doubts) > 0)
	d.Tries = 0
	if len(r.doubts) == 0 || r.Level < state.LevelStuckCallGaps { // otherwise the recheck continues the audit
		d.Audit = false
	}
	if r.Reported(d) {
		d.VerifiedEpoch = r.Epoch
		d.Compared = r.Level >= state.LevelFirstSnapshot
	}
	if r.Level >= state.LevelSnapshotGaps && r.TracksGaps() && !r.conflict {
		d.DeferredOrdinal = 0 // a deferred event explains no later difference
	}
	r.devices.Put(d)
	for _, id := range d.Calls {
		c, ok := r.Calls.Get(id)
		if !ok || c.Epoch == r.Epoch || r.ambiguous[id] || r.ServerOf(c) != "" {
			continue
		}
		if r.detailed[id] || r.allVerified(c) {
			r.calls.Edit(c, func(c *fsmpb.Call) { c.Epoch = r.Epoch })
		}
	}
	if !r.resyncPending("") && (!inAudit || r.AllCompared(r.Switch)) {
		r.endUnmatched()
		r.calls.expireLingered(r.Switch)
	}
	r.calls.notify.Intents.SettleAll(r.Switch)
	r.calls.notify.Monitors.AnswerPending(d, false)
}

// allVerified reports whether each watched party of a call is verified.
func (r *resync) allVerified(c *fsmpb.Call) bool {
	return !slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool {
		d, ok := r.DeviceByID(c.Switch, x.Device)
		return ok && r.Watched(c.Switch, d.Id) && !r.Verified(d)
	})
}
