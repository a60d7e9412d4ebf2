package gaps

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The causes of a gap. They are stored, and appear in linkctl's JSON.
const (
	CauseFailover = "failover"
	causeNoLink   = "no_link"
	causeNewLink  = "link_change"
	causeServer   = "server_lost"
	causeSwitch   = "switch_fault"
	causeMonitor  = "monitor_lost"
	causeEvents   = "missed_events"
	causeIsland   = "island"
	causeRecovery = "recovery"
	causeRestore  = "restore"
)

// Observer follows the lists.
type Observer interface {
	// GapsChanged reports a change of a switch's list.
	GapsChanged(sw string)
}

// Lists changes the switches' lists of gaps, from state.LevelGapList on.
type Lists struct {
	*state.Txn
	// Observer must be set before the first command.
	Observer Observer

	table   state.Writer[string, *fsmpb.GapList]
	devices *callmodel.Devices
	losses  []loss // of the present command
}

// New returns the owner of the table.
func New(txn *state.Txn, table state.Writer[string, *fsmpb.GapList], devices *callmodel.Devices) *Lists {
	return &Lists{Txn: txn, table: table, devices: devices}
}

// edit changes a switch's list. A new list takes over the outages of the switch's journal.
func (t *Lists) edit(sw string, change func(list)) {
	stored, ok := t.GapLists.Get(sw)
	if !ok {
		stored = &fsmpb.GapList{Switch: sw, Gaps: t.Journals.At(sw).GetOutages(), Opened: 1}
	}
	l := copyOf(stored)
	change(l)
	l.trim()
	t.table.Put(l.GapList)
	t.Observer.GapsChanged(sw)
}

// nowMS is the wall time of the entry.
func (t *Lists) nowMS() int64 { return t.WallMS(t.TimeMS) }

// Applied follows a command that has taken effect, after the journals have.
func (t *Lists) Applied(c *fsmpb.Command) {
	if t.Level < state.LevelGapList {
		return
	}
	switch k := c.Kind.(type) {
	case *fsmpb.Command_Fact:
		t.followResync(k.Fact)
	case *fsmpb.Command_SwitchReady:
		t.switchReady(k.SwitchReady.Switch)
	case *fsmpb.Command_RaiseLevel:
		t.adoptOutages()
	case *fsmpb.Command_Recover:
		t.interrupt(t.Switches.Values(), causeRecovery)
	case *fsmpb.Command_BeginIsland:
		t.interrupt(t.Switches.Values(), causeIsland)
	case *fsmpb.Command_EndIsland:
		t.interrupt(t.AloneOn(k.EndIsland.Node), causeIsland)
	case *fsmpb.Command_DeleteSwitch, *fsmpb.Command_TakeStep:
		t.dropStale()
	}
}

// dropStale deletes the lists of deleted switches.
func (t *Lists) dropStale() {
	for _, l := range slices.Collect(t.GapLists.Values()) {
		if t.Switches.At(l.Switch) == nil {
			t.table.Delete(l.Switch)
			t.ClearDeadline(fsmpb.DeadlineKind_GAP_RESYNC, l.Switch)
		}
	}
}

// Restore adds a backup's gaps, and the time between the backup and this cluster's records.
func (t *Lists) Restore(sw string, saved []*fsmpb.Outage, sinceBackup *fsmpb.Outage) {
	t.edit(sw, func(l list) {
		for _, g := range saved { // their terms and steady times are another cluster's
			l.fill(&fsmpb.Outage{FromMs: g.FromMs, ToMs: g.ToMs, Cause: truncate(g.Cause), Detail: truncate(g.Detail), Devices: g.Devices})
		}
		l.fill(&fsmpb.Outage{FromMs: sinceBackup.FromMs, ToMs: sinceBackup.ToMs, Cause: causeRestore})
	})
}
