package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// If a device's events have no gap, a snapshot that differs from them has more likely overtaken
// events than found lost ones, and applying it would duplicate them. So a difference is only a doubt
// at first, and the snapshot is repeated. It is repaired once it has lasted without an event.

// recheckMS is how long a response is assumed to overtake an event at most.
const recheckMS = 5 * state.Second

// Recheck requests a snapshot of a device without giving up trust in its events.
func (t *Devices) Recheck(key string) {
	if d, ok := t.Devices.Get(key); ok && d.VerifiedEpoch != 0 {
		t.Edit(d, MarkForRecheck)
	}
}

// MarkForRecheck is MarkForResync, but a verified device's events stay trusted.
func MarkForRecheck(d *fsmpb.Device) {
	trusted := d.VerifiedEpoch != 0
	if MarkForResync(d); trusted {
		d.VerifiedEpoch = state.RecheckEpoch
	}
}

// KeepDue ensures that a device that is due for a snapshot stays so if the takeover becomes trusted.
func (t *Devices) KeepDue(sw, id string) {
	d, ok := t.DeviceByID(sw, id)
	if t.Level >= state.LevelTakeoverAudits && ok && t.StillVerified(d) && !t.Verified(d) {
		t.Edit(d, func(d *fsmpb.Device) { d.VerifiedEpoch = state.RecheckEpoch })
	}
}

// persists notes a difference in an object that the fact with an epoch and ordinal changed last. It
// reports whether that difference has outlasted any event that the snapshot may have overtaken.
func (r *resync) persists(object string, epoch, ordinal uint64) bool {
	doubt := &fsmpb.Doubt{Object: doubtKey(object, epoch, ordinal), SinceMs: r.TimeMS}
	for _, earlier := range r.current().Doubts {
		if earlier.Object == doubt.Object {
			doubt = earlier
		}
	}
	if r.TimeMS-doubt.SinceMs >= recheckMS {
		r.calls.notify.Gaps.Distrust(r.Switch)
		return true
	}
	r.doubts = append(r.doubts, doubt)
	return false
}

// dropDoubt forgets that a device's snapshot has listed an unknown call ID, once an event has brought that
// call. The next snapshot may list another call under the ID.
func (src *Source) dropDoubt(device, name string) {
	about := func(doubt *fsmpb.Doubt) bool { return doubt.Object == doubtKey(name, 0, 0) }
	if d, _ := src.DeviceByID(src.Switch, device); src.RanksCalls && slices.ContainsFunc(d.GetDoubts(), about) {
		src.devices.Edit(d, func(d *fsmpb.Device) { d.Doubts = slices.DeleteFunc(slices.Clone(d.Doubts), about) })
	}
}

func doubtKey(object string, epoch, ordinal uint64) string {
	return object + state.Sep + state.Decimal(epoch) + state.Sep + state.Decimal(ordinal)
}

// storeDoubts keeps the snapshot's doubts for the next one, and schedules that.
func (r *resync) storeDoubts() {
	d := r.current()
	if len(r.doubts)+len(d.Doubts) == 0 || len(r.doubts) == 0 && r.conflict {
		return
	}
	r.devices.Edit(d, func(d *fsmpb.Device) { d.Doubts = r.doubts })
	if len(r.doubts) > 0 {
		oldest := slices.MinFunc(r.doubts, func(a, b *fsmpb.Doubt) int { return cmp.Compare(a.SinceMs, b.SinceMs) })
		r.SetDeadline(fsmpb.DeadlineKind_RECHECK, state.DeviceKey(d.Switch, d.Id), oldest.SinceMs+recheckMS)
	}
}

// isRoutine reports whether nothing has cast doubt on the model's view of the device since it was verified.
func (r *resync) isRoutine() bool {
	d := r.current()
	return r.StillVerified(d) && d.VerifiedEpoch != r.Epoch && !d.EventsLost && !d.Gap && len(r.unidentifiedCalls(d.Id)) == 0
}

// HasCompleteStream reports whether a device's relayed stream has no gap. The model may need a
// snapshot nevertheless, for example because one monitor lags behind another.
func (src *Source) HasCompleteStream(d *fsmpb.Device) bool {
	return src.HasUnbrokenStream(d) && !d.Gap
}

// HasUnbrokenStream is HasCompleteStream, but also holds while an operator's resync is due.
func (src *Source) HasUnbrokenStream(d *fsmpb.Device) bool {
	return src.TracksGaps() && src.Relayed(src.Switch) && d.GetCompared() && !d.EventsLost
}

// postpone handles a routine snapshot whose calls differ from the model, and reports whether it did.
// A lasting difference causes a resync, and a gap if it is in the device's own connection. A call
// that stuck-call detection has suspected is only cleared.
func (r *resync) postpone(s *fsmpb.DeviceSnapshot) bool {
	if !s.CallsKnown || s.Error != "" || !r.isRoutine() {
		return false
	}
	diff := r.differences(s.Calls, r.persists)
	if r.stuckAt != "" && !diff.own {
		r.clearStuckCalls(diff.absent)
	} else if len(diff.absent) > 0 {
		diff.own, diff.inKnownCall = true, true
	}
	switch {
	case diff.own && !r.calls.notify.Streams.Agrees(r.Source, r.device, s.Calls):
		r.BeginGap(r.device)
		r.beginGapsAtMonitorsOf(diff.lackingParties)
		fallthrough
	case diff.inKnownCall:
		r.devices.Edit(r.current(), MarkForResync)
	case len(r.doubts) == 0:
		return false
	default:
		if r.Level >= state.LevelSnapshotGaps {
			r.storeDoubts() // the outcomes of pending requests wait for them
		}
		r.conclude()
	}
	return true
}

// revealsGap handles any other snapshot that would change the device's own connection state although no event
// explains that. It begins a gap, which the next snapshot repairs, and reports whether it did.
func (r *resync) revealsGap(s *fsmpb.DeviceSnapshot) bool {
	if r.Level < state.LevelSnapshotGaps || !s.CallsKnown || s.Error != "" || !r.expectsNoChange() {
		return false
	}
	diff := r.differences(s.Calls, func(string, uint64, uint64) bool { return true })
	if !diff.own && len(diff.absent) == 0 || r.calls.notify.Streams.Agrees(r.Source, r.device, s.Calls) {
		return false
	}
	r.BeginGap(r.device)
	r.beginGapsAtMonitorsOf(diff.lackingParties)
	return true
}

// expectsNoChange reports whether the device's clients are assumed to have received all of its events.
func (r *resync) expectsNoChange() bool {
	d := r.current()
	switch {
	case !r.TracksGaps(), !r.HasNoGap(d.Id), !r.HasClients(d), r.Verified(d):
		return false
	case !d.Compared: // its calls predate its monitor
		return false
	case r.GapLists.At(r.Switch).GetChange() != nil: // the resync after a claim has its own gap
		return false
	case d.Audit, d.Unrepaired, r.isRoutine(): // these have rules of their own
		return false
	case d.DeferredOrdinal != 0, len(d.HeldEvents) > 0: // the model has left an event's effect to the snapshot
		return false
	}
	return len(r.unidentifiedCalls(d.Id)) == 0
}

// beginGapsAtMonitorsOf begins a gap at each monitored party of some calls. A link that has lost one device's events
// unnoticed may have lost theirs too. The calls' IDs would otherwise stay valid, although the switch may have reused them.
func (r *resync) beginGapsAtMonitorsOf(calls []*fsmpb.Call) {
	if r.Level < state.LevelSharedGaps {
		return
	}
	for _, c := range calls {
		for _, x := range c.Connections {
			if r.HasNoGap(x.Device) {
				r.BeginGap(x.Device)
			}
		}
	}
}

// clearStuckCalls clears the device's connections in calls, also on its relayed stream.
func (r *resync) clearStuckCalls(calls []*fsmpb.Call) {
	for _, c := range calls {
		r.drop(c)
		r.calls.notify.Streams.ClearStuck(r.current(), c.Id)
	}
}

// differences says where a snapshot differs from the model.
type differences struct {
	own         bool          // in the device's connection in a listed call
	inKnownCall bool          // in any connection of a listed call that the model has
	absent      []*fsmpb.Call // the device's calls that are not listed
	// lackingParties are the listed calls that a party has left without an event. That need not have lasted.
	lackingParties []*fsmpb.Call
}

// differences compares a snapshot with the model. Events inside the span explain a difference, and counts
// decides on each of the others.
func (r *resync) differences(list []*fsmpb.SnapshotCall, counts func(object string, epoch, ordinal uint64) bool) (diff differences) {
	differs := func(c *fsmpb.Call, device string, reported fsmpb.ConnectionState) bool {
		x := cmp.Or(state.ConnOf(c, device), state.ConnIn(c.Gone, device))
		if reported == x.GetState() || reported == fsmpb.ConnectionState_STATE_UNKNOWN || touchedSince(r.Source, x, r.began) {
			return false
		}
		return counts(state.Decimal(c.Id)+state.Sep+device, x.GetEpoch(), x.GetOrdinal())
	}
	compare := func(c *fsmpb.Call, device string, reported fsmpb.ConnectionState) {
		if differs(c, device, reported) {
			diff.own = diff.own || device == r.device
			diff.inKnownCall = true
		}
	}
	absent := slices.Clone(r.current().Calls)
	for _, s := range list {
		id := r.CallFor(r.Link.Name, s.Call)
		c, live := r.Calls.Get(r.calls.Successor(id))
		switch {
		case s.State == fsmpb.ConnectionState_NULL || !state.ValidName(s.Call):
			continue
		case !live:
			if !touchedSince(r.Source, state.ConnIn(r.Tombstones.At(id).GetGone(), r.device), r.began) {
				diff.own = counts(s.Call, 0, 0) || diff.own
			}
			continue
		}
		absent = slices.DeleteFunc(absent, func(id uint64) bool { return id == c.Id })
		compare(c, r.device, s.State)
		listed := make(map[string]bool) // only looked up
		for _, p := range s.Parties[:min(len(s.Parties), state.MaxParties)] {
			if party := r.partyOf(c, p); party != "" {
				listed[party] = true
				compare(c, party, p.State)
			}
		}
		for _, x := range c.Connections {
			if s.Detailed && !listed[x.Device] && x.Device != r.device {
				compare(c, x.Device, fsmpb.ConnectionState_NULL)
			}
		}
		if s.Detailed && r.lacksParty(c, listed, len(listed) < len(s.Parties)) {
			diff.lackingParties = append(diff.lackingParties, c)
		}
	}
	for _, id := range absent {
		if c := r.Calls.At(id); differs(c, r.device, fsmpb.ConnectionState_NULL) {
			diff.absent = append(diff.absent, c)
		}
	}
	return diff
}

// lacksParty reports whether a call has another party that is not listed, and has had no event inside the span.
// If the list has an unnamed party, that can be any but a watched one.
func (r *resync) lacksParty(c *fsmpb.Call, listed map[string]bool, hasUnnamed bool) bool {
	return slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool {
		mayBeListed := listed[x.Device] || x.Device == r.device || hasUnnamed && !r.Watched(c.Switch, x.Device)
		return !mayBeListed && !touchedSince(r.Source, x, r.began)
	})
}

// believesAbsence reports whether a call that a snapshot lacks has ended for the device. Without a
// gap, its last events may be about to come under an ID that is not known yet. The call stays
// unidentified for them; if none comes, the device has a gap after all.
func (r *resync) believesAbsence(c *fsmpb.Call, reported []*snapshotCall) bool {
	if d := r.current(); !r.StillVerified(d) || d.EventsLost || !isUnidentified(r.Source, c) {
		return true
	}
	relayed, x := r.RelayedCalls.At(c.Id), state.ConnOf(c, r.device)
	complete := relayed != nil && r.HasCompleteStream(r.current()) // the stream's own events will identify the call
	if complete && relayed.Name.GetEpoch() == r.NameEpoch() {
		return true
	}
	mayBeListed := !complete && slices.ContainsFunc(reported, func(s *snapshotCall) bool { return s.call == nil })
	if !mayBeListed && !r.persists(state.Decimal(c.Id)+state.Sep+r.device, x.GetEpoch(), x.GetOrdinal()) {
		r.ambiguous[c.Id] = true
		return false
	}
	r.BeginGap(r.device)
	return true
}

// believesData reports whether the data that a snapshot has changed in a call is to be kept.
func (r *resync) believesData(c *fsmpb.Call) bool {
	d := r.current()
	return !r.StillVerified(d) || d.VerifiedEpoch == r.Epoch || d.EventsLost || r.persists(state.Decimal(c.Id), 0, dataSum(c.Data))
}

// believesFeatures reports whether a snapshot's agents and features are to be applied. They are while
// a request waits for them, because some switches send no event for its effect.
func (r *resync) believesFeatures(s *fsmpb.DeviceSnapshot) bool {
	d := r.current()
	if !r.mayOvertakeFeatures(s) || r.featuresTouched(d) {
		return true
	}
	agents, _ := agentChanges(d, loggedOn(s.Agents), true)
	_, forwards := forwardingChanges(d, s.Forwarding)
	agree := (!s.AgentsKnown || len(agents) == 0 || SelfReporting(d)) && (!s.DndKnown || s.Dnd == d.Dnd) && (!s.ForwardingKnown || len(forwards) == 0)
	awaited := func(i *fsmpb.Intent) bool {
		return i.Switch == d.Switch && i.Request.GetDevice() == d.Id && !i.Request.GetRelay().GetQuery()
	}
	return agree || state.Any(r.Intents.Values(), awaited) || r.persists("", d.FeatureEpoch, d.FeatureOrdinal)
}

// mayOvertakeFeatures reports whether a difference in agents or features is more likely an event on its way
// than a lost one. Without calls, the snapshot is the response to a client's query.
func (r *resync) mayOvertakeFeatures(s *fsmpb.DeviceSnapshot) bool {
	complete := r.HasCompleteStream(r.current())
	if !s.CallsKnown {
		return complete && r.Level >= state.LevelDoubtedQueries
	}
	return complete || r.isRoutine()
}
