package streams

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// After a gap, the switch's next event may not follow from those that a stream has carried: an
// Established whose Delivered was lost. The missing events are reconstructed from the event itself,
// and precede it. Streams without a gap are left alone, because switches differ in what they send.

// GapBegan marks the calls of a device whose events have a gap, and voids the switch's IDs of those
// that no other stream has followed.
func (t *Relay) GapBegan(d *fsmpb.Device) {
	for _, c := range t.callsOf(d) {
		t.edit(c, func(c *fsmpb.RelayedCall) {
			p := editPart(c, d.Id)
			p.AfterGap, p.Stale = true, true
			if c.Name != nil && !t.observed(c) {
				voidBinding(c)
			}
		})
	}
}

// VoidAllIDs delivers a switch's held events while their call IDs are still valid, and then voids
// all bindings.
func (t *Relay) VoidAllIDs(sw string) {
	for _, d := range slices.Collect(Holding(t.Data, sw)) {
		t.release(d, true)
	}
	for _, c := range state.OfSwitch(t.RelayedCalls.Values(), sw) {
		if c.Name.GetEpoch() != 0 {
			t.edit(c, voidBinding)
		}
	}
}

func voidBinding(c *fsmpb.RelayedCall) {
	c.Name = &fsmpb.CallName{Link: c.Name.Link, Call: c.Name.Call, Second: c.Name.Second}
}

// observed reports whether a stream would have carried the end of a call: it has no gap, or its
// monitor has carried an event of the call since the gap.
func (t *Relay) observed(c *fsmpb.RelayedCall) bool {
	return slices.ContainsFunc(c.GetParts(), func(p *fsmpb.RelayedPart) bool {
		sinceGap := !p.Stale && p.Epoch == t.src.Epoch && t.src.IsMonitored(p.Device)
		return state.Present(p) && (sinceGap || t.src.HasNoGap(p.Device))
	})
}

// precede reconstructs what the stream of d lacks before an event that moves subject to a state. It
// reports false if the stream is already past the event, which is then dropped.
func (t *Relay) precede(d *fsmpb.Device, c *fsmpb.RelayedCall, e *fsmpb.CallEvent, subject string, to fsmpb.ConnectionState) bool {
	p := state.PartIn(c, d.Id)
	if !d.EventsLost && !p.GetAfterGap() {
		return true
	}
	x, details := repair{Relay: t, d: d}, detailsOf(e)
	if !state.Present(p) {
		p = x.joinByMerger(c)
	}
	doubt := d.EventsLost || p.Reconstructed
	if t.isOwn(p, e, subject, to) {
		leavesAgain := d.EventsLost && callmodel.Clears(e.Type) && e.Type == p.Type && !state.Present(p) // another call has had this ID
		if leavesAgain || doubt && isPast(e, p.State, p.Reconstructed || p.Type == e.Type) {
			return false
		}
		x.moveOwn(c, details, precondition(e.Type, p.State))
		return true
	}
	own := ownState(p, e, to)
	informs := !callmodel.Clears(e.Type) || d.EventsLost && t.exitInforms(state.PartIn(c, d.Id), own)
	if informs && own != fsmpb.ConnectionState_NULL && !callmodel.LeftAndReturned(p.State, own) {
		x.moveOwn(c, details, own)
	}
	if p = state.PartIn(t.RelayedCalls.At(c.Id), d.Id); !state.Present(p) || !state.ValidName(subject) {
		return true
	}
	was := otherState(p, subject)
	if doubt && !t.External(c.Switch, subject) && isPast(e, was, p.Reconstructed) {
		return false
	}
	// A party that was in the call first has had no event on this stream.
	if was != fsmpb.ConnectionState_NULL || e.Type == fsmpb.EventType_ESTABLISHED && !state.IsParty(e.Calling, subject) {
		x.moveOther(c, details, subject, e.Subject.Device, was, precondition(e.Type, was))
	}
	return true
}

// exitInforms reports whether to believe the device's own state in another party's exit. It shows that the
// device is in a call that the stream has not had since the gap, or has held or retrieved a known one.
func (t *Relay) exitInforms(p *fsmpb.RelayedPart, own fsmpb.ConnectionState) bool {
	if !p.GetAfterGap() {
		return true
	}
	return t.Level >= state.LevelExitShowsHold && own != p.State && isAnswered(own) && isAnswered(p.State)
}

func isAnswered(s fsmpb.ConnectionState) bool {
	return s == fsmpb.ConnectionState_CONNECTED || s == fsmpb.ConnectionState_HOLD
}

// precondition returns the state that a connection must have before an event; its present one if
// that will do.
func precondition(typ fsmpb.EventType, now fsmpb.ConnectionState) fsmpb.ConnectionState {
	switch {
	case typ == fsmpb.EventType_HELD:
		return fsmpb.ConnectionState_CONNECTED
	case typ == fsmpb.EventType_RETRIEVED:
		return fsmpb.ConnectionState_HOLD
	case typ == fsmpb.EventType_ESTABLISHED && now == fsmpb.ConnectionState_NULL:
		return fsmpb.ConnectionState_ALERTING
	}
	return now
}

// isPast reports whether a connection has gone beyond an event of a call's set-up. reported says
// that the stream has had an event of that type for the present state.
func isPast(e *fsmpb.CallEvent, now fsmpb.ConnectionState, reported bool) bool {
	answered := isAnswered(now)
	switch e.Type {
	case fsmpb.EventType_QUEUED:
		return reported && now == fsmpb.ConnectionState_QUEUED_STATE && e.Cause != "remainsInQueue"
	case fsmpb.EventType_SERVICE_INITIATED:
		return answered || reported && now == fsmpb.ConnectionState_INITIATED
	case fsmpb.EventType_OFFERED, fsmpb.EventType_DELIVERED:
		return answered || reported && now == fsmpb.ConnectionState_ALERTING
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_ESTABLISHED:
		return answered
	}
	return false
}

// detailsOf returns what reconstructed events take from a real one.
func detailsOf(e *fsmpb.CallEvent) *fsmpb.SnapshotCall {
	s := &fsmpb.SnapshotCall{Calling: e.Calling, Called: e.Called}
	if len(e.Linkage) <= state.MaxName {
		s.Linkage = e.Linkage
	}
	return s
}

// joinByMerger reconstructs the transfer or conference that has brought the device into a call, if
// another stream has carried it. It returns the stream's view of the call.
func (x repair) joinByMerger(c *fsmpb.RelayedCall) *fsmpb.RelayedPart {
	for _, old := range x.callsOf(x.d) {
		m := old.Merger
		leaves := m.GetDevice() == x.d.Id && m.GetType() == fsmpb.EventType_TRANSFERRED
		if m.GetResultCall() != c.Id || leaves || x.carried(m) {
			continue
		}
		to := state.PartIn(old, x.d.Id).State
		if m.Device == x.d.Id {
			to = fsmpb.ConnectionState_CONNECTED
		}
		x.merge(m, to)
		break
	}
	if p := state.PartIn(x.RelayedCalls.At(c.Id), x.d.Id); p != nil {
		return p
	}
	return &fsmpb.RelayedPart{Device: x.d.Id}
}

// precedeMerger gives the stream of d its connections in the old calls of a transfer or conference.
func (t *Relay) precedeMerger(d *fsmpb.Device, e *fsmpb.CallEvent, controller string, old []uint64) {
	if !d.EventsLost {
		return
	}
	x := repair{Relay: t, d: d}
	isIn := func(id uint64) bool { return state.Present(state.PartIn(t.RelayedCalls.At(id), d.Id)) }
	join := func(id uint64, to fsmpb.ConnectionState) {
		if c := t.RelayedCalls.At(id); !isIn(id) && !state.Present(x.joinByMerger(c)) {
			x.moveOwn(c, new(fsmpb.SnapshotCall), to)
		}
	}
	last := old[len(old)-1]
	switch added := state.IsParty(e.Other, d.Id); {
	case controller == d.Id:
		if len(old) > 1 {
			join(old[0], fsmpb.ConnectionState_HOLD)
		}
		join(last, fsmpb.ConnectionState_CONNECTED)
	case slices.ContainsFunc(old, isIn), added && len(old) == 1: // a single step brings the added party
	case !e.HasLocal || e.Local == fsmpb.ConnectionState_STATE_UNKNOWN:
	case added:
		join(last, e.Local)
	default:
		join(old[0], e.Local)
	}
}

// precedeAgent returns the agent events that the stream of d lacks before f, as facts without a message.
func (t *Relay) precedeAgent(d *fsmpb.Device, f *fsmpb.Fact) (missing []*fsmpb.Fact) {
	if !d.EventsLost {
		return nil
	}
	for _, ch := range d.Owed {
		if ch.Type == f.GetAgent().Type {
			break
		}
		missing = append(missing, &fsmpb.Fact{Link: f.Link, Epoch: f.Epoch, Ordinal: f.Ordinal, Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{
			Type: ch.Type, Via: d.Id, Device: d.Id, AgentId: ch.AgentId, Group: ch.Group, Cause: ch.Cause, Pending: ch.Pending,
		}}})
	}
	return missing
}
