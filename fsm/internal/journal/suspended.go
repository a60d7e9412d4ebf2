package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// While a switch has no link, linger clears its calls for CSTA and Cisco clients. Applications count
// calls, so the records are only suspended: they stay live, and unchanged. A suspended record
//
//   - ends into the call that the resync finds in its place (successor.go),
//   - continues if an island returns its call,
//   - ends as lost when the resync is complete, or
//   - ends as unknown after suspensionLimit, unless its switch's island is still cut off.
//
// In the last two cases its times stop at the loss of the link, because the end was never seen.

const suspensionLimit = 4 * state.Hour

// suspends reports whether a call that the model clears now may still exist.
func (t *Journals) suspends(sw string) bool {
	mayBeOnIsland := t.Island == nil && t.Switches.At(sw).GetIsland() != ""
	return (t.Level >= state.LevelSuspendedRecords || mayBeOnIsland) && !t.LinkUp(sw)
}

// suspend keeps the record of a call that the model has cleared.
func (t *Journals) suspend(id uint64) {
	switch c := t.get(id); {
	case c == nil || c.Suspended:
	case t.Level < state.LevelSuspendedRecords: // it ends with the next link
		r := edit(t.Data, c, lastChange(c))
		r.lost()
		t.put(r)
	default:
		r := edit(t.Data, c, beforeOpenGap(t.Data, c.Switch, t.Now()))
		r.Suspended, r.Gap = true, true
		t.put(r)
		t.SetDeadline(fsmpb.DeadlineKind_SUSPENDED_RECORD, state.Decimal(id), t.TimeMS+suspensionLimit)
		if !t.owesGap(c.Switch) {
			t.awaitResync(c.Switch) // which decides the record
		}
	}
}

// unsuspend precedes the end or the continuation of a record.
func (t *Journals) unsuspend(r record) {
	if r.Suspended {
		r.Suspended = false
		t.ClearDeadline(fsmpb.DeadlineKind_SUSPENDED_RECORD, state.Decimal(r.Id))
	}
}

func (t *Journals) hasSuspended(sw string) bool {
	for range t.SuspendedAt(sw, "") {
		return true
	}
	return false
}

// SuspensionExpired ends a record that no resync has decided in time.
func (t *Journals) SuspensionExpired(id uint64) {
	c := t.get(id)
	if island := t.Nodes.At(t.Switches.At(c.GetSwitch()).GetIsland()); island.GetCutOff() && t.Island == nil { // it may have the call's true record
		t.SetDeadline(fsmpb.DeadlineKind_SUSPENDED_RECORD, state.Decimal(id), t.TimeMS+suspensionLimit)
	} else if c.GetSuspended() {
		r := edit(t.Data, c, lastChange(c))
		if r.HungUpBy == "" {
			r.Outcome = fsmpb.CallRecord_UNKNOWN
		}
		t.end(r)
	}
}

// endUnmatched ends a batch of the suspended records that the resync has not found, and reports whether
// more may remain.
func (t *Journals) endUnmatched(sw string) (more bool) {
	var batch []*fsmpb.CallRecord
	for id := range t.SuspendedAt(sw, "") {
		if more = len(batch) == state.BatchLimit; more {
			break
		}
		if c := t.get(id); t.judged(c) {
			batch = append(batch, c)
		}
	}
	for _, c := range batch {
		r := edit(t.Data, c, lastChange(c))
		if r.HungUpBy == "" {
			r.lost()
		}
		t.end(r)
	}
	return more
}

// decidesSuspended reports whether a device has a suspended record that endUnmatched would end.
func (t *Journals) decidesSuspended(sw, device string) bool {
	for id := range t.SuspendedAt(sw, t.DeviceID(sw, device)) {
		if t.judged(t.get(id)) {
			return true
		}
	}
	return false
}

// judged reports whether a snapshot would have shown a suspended record's call, or none ever will. A
// switch that is still starting may refuse all of its monitors.
func (t *Journals) judged(c *fsmpb.CallRecord) bool {
	var wanted []*fsmpb.Device
	for _, p := range presentParties(c) {
		if d, ok := t.DeviceByID(c.Switch, p.Device); ok && t.Wanted(d) {
			wanted = append(wanted, d)
		}
	}
	return len(wanted) == 0 || slices.ContainsFunc(wanted, t.Verified)
}

func presentParties(c *fsmpb.CallRecord) []*fsmpb.CallParty {
	return slices.DeleteFunc(slices.Clone(c.Parties), func(p *fsmpb.CallParty) bool { return p.Left != 0 })
}
