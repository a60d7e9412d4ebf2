package admin

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An alarm is a lasting condition that needs an operator. The leader raises and clears it. It is
// replicated so that each is notified once, whichever node leads. Apply itself raises alarms for
// momentary conditions, and counts occurrences until the leader clears them.

// StuckCallsCleared is the alarm for calls that were cleared because the switch no longer had them.
const StuckCallsCleared = "stuck_calls_cleared"

const (
	MaxAlarms    = 512  // active and cleared
	MaxAlarmText = 1024 // bytes
)

// The values of Alarm.Told: which notifications have been sent.
const (
	RaiseTold = 1
	ClearTold = 2 // implies RaiseTold
)

// Alarms changes the alarms.
type Alarms struct {
	*state.Txn
	table state.Writer[uint64, *fsmpb.Alarm]
}

// NewAlarms returns the owner of the table.
func NewAlarms(txn *state.Txn, table state.Writer[uint64, *fsmpb.Alarm]) *Alarms {
	return &Alarms{Txn: txn, table: table}
}

// Change applies the findings of the present term's leader.
func (t *Alarms) Change(c *fsmpb.ChangeAlarms) state.Result {
	if t.Level < state.LevelOperators || c.Term != t.Term {
		return state.Refuse("operation", "invalidObjectState", "change alarms: the leader of term %d no longer leads", c.Term)
	}
	for _, a := range c.Told {
		if own, ok := t.Alarms.Get(a.Id); ok && own.Told < a.Told {
			t.table.Edit(own, func(own *fsmpb.Alarm) { own.Told = a.Told })
		}
	}
	for _, id := range c.Clear {
		if own, ok := t.Alarms.Get(id); ok && own.ClearedMs == 0 {
			t.table.Edit(own, func(own *fsmpb.Alarm) { own.ClearedMs = t.TimeMS })
		}
	}
	for _, a := range c.Raise {
		own, ok := t.raised(a.Name, a.Object)
		switch {
		case ok && own.Health != a.Health: // a changed severity is notified like a new alarm
			t.table.Edit(own, func(own *fsmpb.Alarm) {
				own.Health, own.Text, own.Todo, own.Node, own.RaisedMs, own.Told = truncateAlarmText(a.Health), truncateAlarmText(a.Text), truncateAlarmText(a.Todo), truncateAlarmText(a.Node), t.TimeMS, 0
			})
		case !ok && state.ValidName(a.Name) && len(a.Object) <= state.MaxName:
			t.add(&fsmpb.Alarm{Name: a.Name, Object: a.Object, Health: truncateAlarmText(a.Health), Text: truncateAlarmText(a.Text), Todo: truncateAlarmText(a.Todo), Node: truncateAlarmText(a.Node)})
		}
	}
	if t.Level >= state.LevelFailoverHistory {
		for _, f := range c.Failovers {
			t.recordFailover(f)
		}
	}
	return state.Result{}
}

// StuckCallCleared counts a call that ended because the switch no longer had it.
func (t *Alarms) StuckCallCleared(sw string) {
	if t.Level < state.LevelOperators {
		return
	}
	text := func(count uint64) string {
		if count == 1 {
			return fmt.Sprintf("a stuck call at switch %s was cleared", sw)
		}
		return fmt.Sprintf("%d stuck calls at switch %s were cleared", count, sw)
	}
	if a, ok := t.raised(StuckCallsCleared, sw); ok {
		t.table.Edit(a, func(a *fsmpb.Alarm) { a.Count++; a.Text = text(a.Count) })
		return
	}
	t.add(&fsmpb.Alarm{Name: StuckCallsCleared, Object: sw, Health: "degraded", Count: 1, Text: text(1),
		Todo: "linkctl watch --kind unsynced shows each as it comes: many in quiet times say that the switch loses events"})
}

// raised finds an object's active alarm.
func (t *Alarms) raised(name, object string) (*fsmpb.Alarm, bool) {
	for _, a := range t.Alarms.All() {
		if a.ClearedMs == 0 && a.Name == name && a.Object == object {
			return a, true
		}
	}
	return nil, false
}

// add stores a new alarm, unless the table is full of active ones.
func (t *Alarms) add(a *fsmpb.Alarm) {
	if !t.makeRoom() {
		return
	}
	t.Counters.Alarm++
	a.Id, a.RaisedMs = t.Counters.Alarm, t.TimeMS
	t.table.Put(a)
}

// makeRoom evicts the first cleared entry of a full table, and reports whether there is room.
func (t *Alarms) makeRoom() bool {
	if t.Alarms.Len() < MaxAlarms {
		return true
	}
	for id, old := range t.Alarms.All() {
		if old.ClearedMs == 0 {
			continue
		}
		if old.Told < ClearTold {
			t.Counters.AlarmsUntold++
		}
		t.table.Delete(id)
		return true
	}
	return false
}

func truncateAlarmText(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), MaxAlarmText)], "")
}
