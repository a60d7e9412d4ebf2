package tracks

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/identity"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// row is a waiting fact, or the present one.
type row struct {
	*fsmpb.WaitingFact
	stored bool
	forced bool     // it cannot wait any longer
	tracks []*track // of its undecided call IDs

	// From LevelPartyOrder:
	parties []string // the devices that it can add to a call
	resyncs bool     // it is a snapshot that replaces its device's calls

	recipients []string // see recipientsOf

	leavesUnknown bool // it is an exit from a track that has had no other events

	primary        uint64   // the call from which it consults, if only later rows show that
	primaryAwaited []string // the devices whose snapshots are to show it
}

func (r *row) waits() bool {
	return !r.forced && (len(r.primaryAwaited) > 0 || slices.ContainsFunc(r.tracks, (*track).waits))
}

// pass decides as many tracks as the evidence allows, and releases their facts.
type pass struct {
	*Tracks
	src      *callmodel.Source
	tracks   []*track
	compared map[string]bool               // the devices whose snapshots are among the rows; only looked up
	orphans  map[uint64]*orphan            // only looked up
	atDevice map[string][]*identity.Orphan // the same
}

// run adds a fact to those that wait, unless it is nil, and applies all that it can. force selects rows
// that must not wait; it may be nil.
func (t *Tracks) run(src *callmodel.Source, present *row, force func(*row) bool) {
	var rows []*row
	for w := range t.Waiting(src.Switch) {
		r := &row{WaitingFact: w, stored: true}
		r.forced = w.DueMs <= t.TimeMS || force != nil && force(r)
		rows = append(rows, r)
	}
	if len(rows) >= maxWaiting && present != nil {
		rows[0].forced = true
	}
	if present != nil {
		rows = append(rows, present)
	}
	for _, r := range rows {
		r.findParties(src)
		r.recipients = recipientsOf(src, r)
	}
	if present != nil || force != nil {
		rows = affected(rows, present)
	}
	forcePredecessors(rows)
	for again := len(rows) > 0; again; {
		p := pass{Tracks: t, src: src}
		p.gather(rows)
		p.decide()
		rows, again = p.release(rows)
		p.mergeLeftovers()
	}
	t.store(src.Switch, rows)
	t.relay.SetSource(src)
}

// affected selects the rows for which a pass can change something: the present one, those that are forced
// or await its snapshot, and all that are connected with them by their keys.
func affected(rows []*row, present *row) []*row {
	if len(rows) == 1 && present != nil {
		return rows
	}
	compares := present != nil && present.Fact.GetDeviceSnapshot() != nil
	reached, selected := make(keys), make(map[*row]bool) // only looked up
	isAffected := func(r *row) bool {
		hasEvidence := compares && slices.Contains(r.Awaited, present.Device) || reached.resyncAny(r.Awaited)
		return r == present || r.forced || hasEvidence || reached.meet(r)
	}
	for grown := true; grown; {
		grown = false
		for _, r := range rows {
			if !selected[r] && isAffected(r) {
				reached.add(r)
				selected[r], grown = true, true
			}
		}
	}
	return slices.DeleteFunc(rows, func(r *row) bool { return !selected[r] })
}

func forcePredecessors(rows []*row) {
	if len(rows) < 2 {
		return
	}
	later := make(keys)
	for _, r := range slices.Backward(rows) {
		if r.forced = r.forced || later.meet(r); r.forced {
			later.add(r)
		}
	}
}

// store writes the rows that go on waiting, and their deadline.
func (t *Tracks) store(sw string, rows []*row) {
	for _, r := range rows {
		awaited := slices.Clone(r.primaryAwaited)
		for _, k := range r.tracks {
			awaited = append(awaited, k.awaited...)
		}
		slices.Sort(awaited)
		if awaited = slices.Compact(awaited); !r.stored || !slices.Equal(awaited, r.Awaited) {
			t.tables.Waiting.Edit(r.WaitingFact, func(w *fsmpb.WaitingFact) { w.Awaited = awaited })
		}
	}
	t.scheduleExpiry(sw)
}

// scheduleExpiry sets a switch's deadline to that of its first due fact.
func (t *Tracks) scheduleExpiry(sw string) {
	var due int64
	for w := range t.Waiting(sw) {
		due = min(cmp.Or(due, w.DueMs), w.DueMs)
	}
	if due != 0 {
		t.SetDeadline(fsmpb.DeadlineKind_WAITING_FACTS, sw, due)
	} else {
		t.ClearDeadline(fsmpb.DeadlineKind_WAITING_FACTS, sw)
	}
}

// gather makes a track of each call ID that is unknown in its first row. A later life of the ID is left
// to the next pass.
func (p *pass) gather(rows []*row) {
	byID := make(map[string]*track) // nil for a known ID; only looked up
	for _, r := range rows {
		if r.tracks, r.leavesUnknown = nil, false; p.isOutdated(r) {
			continue
		}
		if hasAllCalls(r.Fact.GetDeviceSnapshot()) {
			if p.compared == nil {
				p.compared = make(map[string]bool)
			}
			p.compared[r.Device] = true
		}
		for _, id := range r.Calls {
			k, seen := byID[id]
			if !seen && !p.isKnown(p.src, r, id) {
				p.void(id)
				k = newTrack(id, r.forced)
				p.tracks = append(p.tracks, k)
			}
			if byID[id] = k; k != nil && k.add(p.src, r) {
				r.tracks = append(r.tracks, k)
			}
		}
	}
}

// void makes an orphan of the call that has an ID.
func (p *pass) void(id string) {
	p.src.VoidCallID(id)
	p.relay.VoidCallID(p.src, id)
}

// isOutdated reports whether a row is a snapshot that may predate lost or dropped events of its device.
// The model will repeat it without reading its calls.
func (p *pass) isOutdated(r *row) bool {
	s := r.Fact.GetDeviceSnapshot()
	if !s.GetCallsKnown() {
		return false
	}
	d, _ := p.DeviceByID(r.Switch, r.Device)
	return d.GetDeferredEpoch() == r.Fact.Epoch && d.DeferredOrdinal > s.Began
}

// decide gets a verdict on each track, and acts on those that wait for nothing.
func (p *pass) decide() {
	evidence := make([]*identity.Track, len(p.tracks))
	for i, k := range p.tracks {
		k.awaited = slices.DeleteFunc(slices.Clone(k.devices), func(d string) bool { return !p.awaitsSnapshot(d) })
		k.inGap = slices.ContainsFunc(k.devices, p.src.InGap)
		// Once a gap has been reported without a repair, the switch may never return a snapshot.
		k.Final = k.listed || !k.inGap && (len(k.awaited) == 0 || k.forced)
		k.Retired = k.merged && (len(k.awaited) == 0 || k.forced) && p.Level >= state.LevelMergersInGaps
		k.Candidates = slices.DeleteFunc(p.candidates(k), func(o *identity.Orphan) bool {
			return p.isStaleConsultation(k, o) && p.concernsAnotherCustomer(k, o)
		})
		evidence[i] = &k.Track
	}
	for i, v := range identity.Decide(evidence) {
		k := p.tracks[i]
		unproven := func(m identity.Merger) bool { return !p.hasLookedFor(m.Orphan) || p.replacesCustomer(k, m.Orphan) }
		v.Mergers = slices.DeleteFunc(v.Mergers, unproven)
		k.verdict = v
		for _, o := range v.Open {
			if !slices.ContainsFunc(k.devices, o.Has) { // it may still be where it was
				k.awaited = append(k.awaited, p.awaitedParties(o)...)
			} else if p.isStaleConsultation(k, o) && p.awaitsSnapshot(o.Calling) {
				k.awaited = append(k.awaited, o.Calling)
			}
		}
		if v.Certain || !v.Doubtful && k.forced || len(v.Open) == 0 && !k.inGap {
			k.awaited = nil
		}
		switch {
		case len(k.awaited) > 0:
		case v.Orphan != nil:
			o := p.orphans[v.Orphan.Call]
			p.src.Continue(cmp.Or(o.model.GetId(), o.stream.GetModel()), k.ID, k.devices)
			p.relay.Continue(p.src, o.stream, k.ID)
		case len(v.Mergers) > 0:
			p.src.StartEmptyCall(k.ID)
		}
	}
}

// awaitsSnapshot reports whether a snapshot of a device is still to come.
func (p *pass) awaitsSnapshot(device string) bool {
	d, ok := p.DeviceByID(p.src.Switch, device)
	return ok && !p.compared[device] && !p.Verified(d) && (p.Reported(d) || p.Wanted(d) && !d.Refused && d.Silent == 0)
}

// hasLookedFor reports whether one of an orphan's devices has had its snapshot, or none will.
func (p *pass) hasLookedFor(o *identity.Orphan) bool {
	compared := func(party identity.Party) bool { return party.DN && !p.awaitsSnapshot(party.Name) }
	return len(o.Absent) > 0 || len(p.awaitedParties(o)) == 0 || slices.ContainsFunc(o.Parties, compared)
}

func (p *pass) awaitedParties(o *identity.Orphan) (devices []string) {
	for _, party := range o.Parties {
		if party.DN && p.awaitsSnapshot(party.Name) {
			devices = append(devices, party.Name)
		}
	}
	return devices
}

// release applies the rows that need not wait, and returns the others. again means that an applied row has
// ended the life of a call ID which one of the others has.
func (p *pass) release(rows []*row) (left []*row, again bool) {
	var earlier keys
	for i, r := range rows {
		r.primary, r.primaryAwaited = 0, nil
		if p.lacksPrimary(p.src, r) {
			r.primary, r.primaryAwaited = p.findPrimary(r, rows[i+1:])
		}
		waits := earlier.meet(r) || r.waits()
		if released := len(left) < i; released && !waits && p.hasUnjudgedID(r) {
			waits, again = true, true
		}
		if waits && !p.isOutdated(r) {
			if earlier == nil {
				earlier = make(keys)
			}
			earlier.add(r)
			left = append(left, r)
			continue
		}
		if r.stored {
			p.tables.Waiting.Delete(state.WaitingKey(r.WaitingFact))
		}
		if !waits {
			p.applyRow(r)
		}
	}
	return left, again
}

func (p *pass) hasUnjudgedID(r *row) bool {
	return !p.isOutdated(r) && slices.ContainsFunc(r.Calls, func(id string) bool {
		return !slices.ContainsFunc(r.tracks, func(k *track) bool { return k.ID == id }) && !p.isKnown(p.src, r, id)
	})
}

// applyRow applies a fact as of its own place in the link's stream. In a gap it drops an event that is in
// doubt. The device's snapshot supplies its effect.
func (p *pass) applyRow(r *row) {
	f, src := r.Fact, p.src
	if r.stored {
		replayed := p.calls.Source(r.Switch, src.Link, f.Epoch, f.Ordinal)
		replayed.Primary = r.primary
		f, src = proto.CloneOf(f), &replayed
		defer func(received, silent int64) { p.ReceivedMS, p.SilentMS = received, silent }(p.ReceivedMS, p.SilentMS)
		p.NoteReceipt(f)
	}
	if slices.ContainsFunc(r.tracks, func(k *track) bool { return k.verdict.Ambiguous }) && src.IsContinuous(r.Device) {
		src.BeginGap(r.Device) // no event will end the orphans
	}
	if src.InGap(r.Device) && p.isInDoubt(r) {
		p.Counters.Ambiguous++
		src.RequestSnapshots(r.Device)
		for _, id := range r.Calls { // a merger may have ended a known call, too
			if !src.IsObserved(id) {
				p.void(id)
			}
		}
		return
	}
	for _, k := range r.tracks {
		if p.isNewToModel(k) {
			src.ReleaseCallID(k.ID)
		}
	}
	p.apply(src, f)
}

// isNewToModel reports whether a track continues no orphan, or one that only the streams have.
func (p *pass) isNewToModel(k *track) bool {
	o := k.verdict.Orphan
	return o == nil || p.orphans[o.Call].model == nil && p.Level >= state.LevelStaleConnections
}

// isInDoubt reports whether an event may start a known call again, or only leaves an unknown one.
func (p *pass) isInDoubt(r *row) bool {
	e := r.Fact.GetCall()
	var doubtful []*track
	for _, k := range r.tracks {
		if isAbout(e, k.ID) && k.verdict.Orphan == nil && (k.verdict.Doubtful && !k.listed || r.leavesUnknown) {
			doubtful = append(doubtful, k)
		}
	}
	mergesTwo := e.GetSecondaryOld().GetCall() != "" && e.SecondaryOld.Call != e.Subject.GetCall()
	if len(doubtful) != 1 || !mergesTwo || p.Level < state.LevelMergersInGaps {
		return len(doubtful) > 0
	}
	// Clients have the merger's other call, and would lose it without the event. The doubtful call matters only
	// if it is the result, because no snapshot will list a retired one.
	k := doubtful[0]
	return k.ID == callmodel.ResultCallID(e) && slices.ContainsFunc(k.verdict.Open, k.MayContinue)
}

// mergeLeftovers ends the orphans that have gone into decided tracks.
func (p *pass) mergeLeftovers() {
	for _, k := range p.tracks {
		for _, m := range k.verdict.Mergers {
			if old := p.orphans[m.Orphan.Call].model; old != nil && !k.waits() {
				p.src.MergeUnseen(old, p.CallFor(p.src.Link.Name, k.ID), m.Controller, m.Conference)
			}
		}
	}
}
