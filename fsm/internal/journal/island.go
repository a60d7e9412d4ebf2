package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An island keeps the journals of its switches, and hands their records over when it heals. Its events
// stay behind: the cluster appends one event for each record, which says how many it lacks.

// markIsland notes which ended calls the cluster already has.
func (t *Journals) markIsland() {
	for _, j := range slices.Collect(t.Journals.Values()) {
		if t.keptForCluster(j) {
			t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.EndedBeforeIsland = j.Ended.Last })
		}
	}
}

// IslandRecords returns the records that an island hands over for a switch, given its node's copy of the
// cluster's state.
func IslandRecords(s, cluster *state.Data, sw string) (all []*fsmpb.IslandRecord) {
	j := s.Journals.At(sw)
	if j == nil {
		return nil
	}
	for n := max(j.EndedBeforeIsland, j.Ended.Floor) + 1; n <= j.Ended.Last; n++ {
		if c, ok := s.EndedCalls.Get(sw, n); ok {
			all = append(all, &fsmpb.IslandRecord{Record: RecordOf(c)})
		}
	}
	for _, c := range state.OfSwitch(s.CallRecords.Values(), sw) {
		all = append(all, &fsmpb.IslandRecord{Record: c})
	}
	linkUnknown(all, cluster, sw)
	return all
}

// linkUnknown finds the successors of the cluster's records that an island lacks, because its node had
// not applied their start or was restarted. Only an ID that the switch never reuses links them.
func linkUnknown(all []*fsmpb.IslandRecord, cluster *state.Data, sw string) {
	lasting := func(c *fsmpb.CallRecord) []string {
		if state.SpeaksCSTA(cluster.Switches.At(sw)) {
			return c.LinkageIds
		}
		return c.SwitchCallIds
	}
	handed := make(map[uint64]bool)               // never ranged over
	first := make(map[string]*fsmpb.IslandRecord) // with an ID; never ranged over
	for _, x := range all {
		handed[x.Record.Id] = true
		for _, id := range lasting(x.Record) {
			if first[id] == nil && cluster.CallRecords.At(x.Record.Id) == nil {
				first[id] = x
			}
		}
	}
	for _, c := range state.OfSwitch(cluster.CallRecords.Values(), sw) {
		for _, id := range lasting(c) {
			if x := first[id]; x != nil && x.Continues == 0 && !handed[c.Id] {
				x.Continues = c.Id
				break
			}
		}
	}
}

// Import takes an island's record in place of the cluster's. It skips a call that has ended here, so an
// island can hand a record over twice.
func (t *Journals) Import(x *fsmpb.IslandRecord) {
	c, known := x.GetRecord(), t.get(x.GetRecord().GetId())
	if !t.HasJournal(c.GetSwitch()) || t.EndedCall(c.Switch, c.Id) != nil || known != nil && known.Switch != c.Switch {
		return
	}
	r := edit(t.Data, c, lastChange(c))
	r.SteppedMs = t.Now().SteppedMS
	r.Suspended, r.SeenGap, r.AtGap = known.GetSuspended(), known.GetSeenGap(), known.GetAtGap()
	t.unsuspend(r)
	if r.Ended && r.Sequence > 0 {
		r.Sequence-- // its end gets that number again
	}
	r.Sequence, r.FirstEvent = max(r.Sequence, known.GetSequence()), known.GetFirstEvent()
	if known.GetSequence() == 0 {
		r.FirstEvent = t.Journals.At(r.Switch).Events.Last + 1
	}
	if old := t.get(x.Continues); old.GetSwitch() == r.Switch && old.Id != r.Id && t.Calls.At(old.Id) == nil {
		t.endInto(old, r)
	}
	if r.Sequence > known.GetSequence() {
		r.missedFrom = known.GetSequence() + 1
	}
	switch {
	case r.Ended:
		t.keepStateAtGap(r)
		t.tables.CallRecords.Delete(r.Id)
		t.keep(t.emit(r, fsmpb.JournalEvent_ENDED, "").CallRecord)
	case r.missedFrom != 0:
		t.publish(r, fsmpb.JournalEvent_UPDATED, "")
	default:
		t.put(r)
	}
}

// endInto ends the cluster's record of a call that an island has recorded under another ID.
func (t *Journals) endInto(c *fsmpb.CallRecord, r record) {
	old := edit(t.Data, c, lastChange(c))
	old.Visits = slices.DeleteFunc(slices.Clone(old.Visits), func(o *fsmpb.Visit) bool {
		return o.Result == fsmpb.Visit_WAITING && slices.ContainsFunc(r.Visits, func(v *fsmpb.Visit) bool { return v.Queue == o.Queue })
	})
	r.continueFrom(old.CallRecord)
	r.keepWithheld(old.Withheld)
	r.takeReferences(old.CallRecord)
	old.Into, old.Outcome, old.HungUpBy = r.Id, fsmpb.CallRecord_TRANSFERRED, ""
	t.end(old)
}
