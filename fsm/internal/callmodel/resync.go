package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// How the differences of a resync are worked out. A snapshot of a device is a
// fact that spans from the ordinal after which it was asked for to its own. What
// had a fact of its own inside that span is neither created nor cleared nor
// changed by it: the switch may have answered before or after. Then the device
// is asked again, and after a few tries clients are told that events may be
// lost.

// resync is the application of one device's snapshot.
type resync struct {
	*Source
	device    string
	began     uint64
	conflict  bool            // something can't be settled by this snapshot
	detailed  map[uint64]bool // calls of which every party was told; only looked up
	ambiguous map[uint64]bool // calls that may be one or another of the snapshot's; only looked up
}

func (src *Source) DeviceSnapshot(s *fsmpb.DeviceSnapshot) {
	d, ok := src.Device(src.Switch, s.Device)
	if !ok || !src.Watched(src.Switch, d.Id) {
		return // nobody watches it any more
	}
	src.audit = d.Audit
	defer func() { src.audit = false }()
	r := &resync{Source: src, device: d.Id, began: s.Began, detailed: make(map[uint64]bool), ambiguous: make(map[uint64]bool)}
	later := src.Level >= state.LevelFeatureSnapshots && !s.CallsKnown && !s.UnknownDevice && s.Error == "" // than what was told of the calls
	switch {
	case later:
	case s.UnknownDevice:
		r.compare(nil)
	case !s.CallsKnown || s.Error != "":
		r.conflict = true
	case d.DeferredEpoch == src.Epoch && d.DeferredOrdinal > s.Began:
		// An event inside the span couldn't be applied: the snapshot may be from
		// before it.
		r.conflict = true
	default:
		r.compare(s.Calls)
	}
	if !later && src.Relayed(src.Switch) {
		r.calls.notify.Streams.Repair(Comparison{Device: r.device, Snapshot: s, Conflict: r.conflict, Ambiguous: r.ambiguous})
	}
	if s.AgentsKnown {
		r.agents(s.Agents)
	}
	if s.DndKnown {
		r.dnd(s.Dnd)
	}
	if s.ForwardingKnown {
		r.forwarding(s.Forwarding)
	}
	if !r.conflict {
		r.calls.notify.Intents.FeaturesReported(r.current(), FeatureReport{Agents: s.AgentsKnown, DND: s.DndKnown, AllForwarding: s.ForwardingKnown})
	}
	switch {
	case !later:
		r.conclude()
	case r.conflict:
		src.RequestSnapshots(d.Id)
	}
}

// current is the device, which stays at least as long as it is watched.
func (r *resync) current() *fsmpb.Device { return r.Devices.At(state.DeviceKey(r.Switch, r.device)) }

// compare makes the device's part in every call what the snapshot says.
func (r *resync) compare(list []*fsmpb.SnapshotCall) {
	if !r.applyMergers(list) {
		r.conflict = true
		return
	}
	told := r.read(list)
	for _, c := range r.match(told) {
		if !r.ambiguous[c.Id] {
			r.drop(c)
		}
	}
	for _, s := range told {
		if s.call == nil || s.skip {
			continue
		}
		if c, ok := r.Calls.Get(s.call.Id); ok {
			d := r.edit(c)
			d.setCallID(s.Call)
			r.reconcile(d, s)
		}
	}
	for _, s := range told {
		if s.call == nil && !s.skip {
			r.addFound(s)
		}
	}
}

// drop takes the device out of a call that the switch no longer has there.
func (r *resync) drop(c *fsmpb.Call) {
	x := state.ConnOf(c, r.device)
	if touchedSince(r.Source, x, r.began) {
		r.conflict = true
		return
	}
	r.resyncOtherParties(c)
	d := r.edit(c)
	d.clearStuck(r.device)
	if len(d.c.Connections) > 0 && !r.calls.HasWatchedParty(d.c) && isUnidentified(r.Source, c) && r.resyncPending(r.device) {
		// It may have gone on to a device that wasn't compared yet.
		d.put()
		r.calls.ExpireIn(c.Id, r.Settings.TombstoneMs)
		return
	}
	d.putOrEnd(CauseTerminated)
}

// resyncOtherParties asks again about the other parties of a call that the switch no longer
// has here: it tells only of the device that it was asked about.
func (r *resync) resyncOtherParties(c *fsmpb.Call) {
	if r.Level < state.LevelResyncOtherParties {
		return
	}
	for _, x := range c.Connections {
		if d, ok := r.DeviceByID(c.Switch, x.Device); ok && x.Device != r.device && r.Verified(d) {
			r.devices.Edit(d, func(d *fsmpb.Device) { d.VerifiedEpoch, d.Tries = 0, 0 })
		}
	}
}

// addFound announces a call that began unseen.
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
	d.c.Epoch = 0 // until all of it is compared
	d.c.LinkedTo = cmp.Or(s.continues, r.endedWith(s.Linkage), lingered)
	r.Counters.FoundCalls++
	s.call = d.c
	r.reconcile(d, s)
}

// expected is the call that the device was answered to have made, and of which nothing was heard
// until now; nil if there is none, or no telling which.
func (r *resync) expected(s *snapshotCall) *draft {
	if r.Level < state.LevelExpectedCall || !state.IsParty(s.Calling, r.device) {
		return nil
	}
	var made []*fsmpb.Call
	for _, id := range r.CallsWithTrait(state.PartyTrait(r.Switch, state.AsCaller, s.Calling)) {
		c := r.Calls.At(id)
		noEventYet := len(c.Connections) == 0 && len(c.Gone) == 0
		if noEventYet && state.IsDevice(s.Called) && state.IsParty(c.Called, s.Called.Id) && !hasCurrentID(c, r.Source) {
			made = append(made, c)
		}
	}
	if len(made) != 1 {
		return nil
	}
	d := r.edit(made[0])
	d.setCallID(s.Call)
	return d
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

// reconcile makes a call what the snapshot says of it.
func (r *resync) reconcile(d *draft, s *snapshotCall) {
	c := d.c
	if r.Level >= state.LevelCallIDReuse && r.lacksCaller(s, c) {
		c.Calling = s.Calling // the name is another call's by now
		updateParty(&c.Called, s.Called)
	}
	completeParty(&c.Calling, s.Calling)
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
	if s.Data != nil {
		was := c.Data
		data, n := limitData(s.Data, int(r.Settings.CallDataBytes))
		r.Counters.DataCut += uint64(n)
		d.addData(data)
		if !sameData(was, c.Data) && len(c.Connections) > 0 {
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

// farEnd gives a call that is new to us its other end, if the snapshot names it
// and won't list it: nothing else will tell of an outside party.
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

// reconcileParty brings one party to the state that the snapshot says.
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
	d.reconstruct(held, p, caller)
}

// reconstruct tells the events that nobody heard by which a party came to its state.
func (d *draft) reconstruct(held fsmpb.ConnectionState, p partyState, caller bool) {
	for _, e := range StepsBetween(held, p.state, caller) {
		d.c.Answered = d.c.Answered || e.Type == fsmpb.EventType_ESTABLISHED
		d.step(d.reconstructed(e.Type, p.device), p.written, e.To, "", false)
	}
}

// isFirstSnapshot: nobody has listened to the device before, so that what is found there
// was not missed.
func (r *resync) isFirstSnapshot() bool {
	return r.Level >= state.LevelFirstSnapshot && !r.current().Compared
}

type Step struct {
	Type fsmpb.EventType
	To   fsmpb.ConnectionState
}

// StepsBetween is the shortest legal sequence of events from one state to another.
func StepsBetween(from, to fsmpb.ConnectionState, caller bool) []Step {
	switch to {
	case fsmpb.ConnectionState_INITIATED:
		return []Step{{fsmpb.EventType_SERVICE_INITIATED, to}}
	case fsmpb.ConnectionState_ALERTING:
		return []Step{{fsmpb.EventType_DELIVERED, to}}
	case fsmpb.ConnectionState_QUEUED_STATE:
		return []Step{{fsmpb.EventType_QUEUED, to}}
	case fsmpb.ConnectionState_FAIL:
		return []Step{{fsmpb.EventType_FAILED, to}}
	case fsmpb.ConnectionState_HOLD:
		var list []Step
		if from != fsmpb.ConnectionState_CONNECTED {
			list = StepsBetween(from, fsmpb.ConnectionState_CONNECTED, caller)
		}
		return append(list, Step{fsmpb.EventType_HELD, to})
	case fsmpb.ConnectionState_CONNECTED:
		switch {
		case from == fsmpb.ConnectionState_HOLD:
			return []Step{{fsmpb.EventType_RETRIEVED, to}}
		case from == fsmpb.ConnectionState_INITIATED, from == fsmpb.ConnectionState_NULL && caller:
			return []Step{{fsmpb.EventType_ORIGINATED, to}}
		case from == fsmpb.ConnectionState_NULL:
			return append(StepsBetween(from, fsmpb.ConnectionState_ALERTING, caller), Step{fsmpb.EventType_ESTABLISHED, to})
		}
		return []Step{{fsmpb.EventType_ESTABLISHED, to}}
	}
	return nil
}

// conclude notes how the snapshot left the device.
func (r *resync) conclude() {
	d := state.CopyDevice(r.current())
	if r.conflict {
		d.Tries++
		if d.Tries < r.Settings.SnapshotTries {
			r.devices.Put(d)
			return
		}
		// It can't be proven right: say so and go on.
		r.Counters.LostReports++
		r.EmitStatus(r.Switches.At(r.Switch), state.StatusMessagesLost, "device "+d.Id+" could not be compared with the switch", d.Id)
	}
	d.Tries, d.Audit = 0, false
	if r.Reported(d) {
		d.VerifiedEpoch = r.Epoch
		d.Compared = r.Level >= state.LevelFirstSnapshot
	}
	r.devices.Put(d)
	for _, id := range d.Calls {
		c, ok := r.Calls.Get(id)
		if !ok || c.Epoch == r.Epoch || r.ambiguous[id] {
			continue
		}
		if r.detailed[id] || r.allVerified(c) {
			r.calls.Edit(c, func(c *fsmpb.Call) { c.Epoch = r.Epoch })
		}
	}
	if !r.resyncPending("") {
		r.endUnmatched()
		r.calls.expireLingered(r.Switch)
	}
	r.calls.notify.Intents.SettleAll(r.Switch)
	r.calls.notify.Monitors.AnswerPending(d, false)
}

// allVerified tells whether each watched party of a call was compared with the
// switch in this epoch.
func (r *resync) allVerified(c *fsmpb.Call) bool {
	return !slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool {
		d, ok := r.DeviceByID(c.Switch, x.Device)
		return ok && r.Watched(c.Switch, d.Id) && d.VerifiedEpoch != r.Epoch
	})
}
