package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestAnAlarmIsRaisedOnce(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewRig(t)
	lost := &fsmpb.ChangeAlarms{Raise: []*fsmpb.Alarm{{Name: "link_lost", Object: "a"}, {Name: "link_lost", Object: "b"}, {Name: "link_lost", Object: "a"}}}
	if r.Alarm(lost) == nil {
		t.Error("alarms below their feature level")
	}
	r.Raise(fsm.LevelOperators)
	step := func(what string, c *fsmpb.ChangeAlarms, want string) {
		t.Helper()
		for range 2 { // outcome unknown: proposed again
			if refused := r.Alarm(c); refused != nil {
				t.Errorf("%s: %v", what, refused)
			}
		}
		if got := r.Alarms(); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", what, got, want)
		}
	}
	step("raised", lost, "1 link_lost a 0 true 0\n2 link_lost b 0 true 0")
	step("told", &fsmpb.ChangeAlarms{Told: []*fsmpb.Alarm{{Id: 1, Told: fsm.RaiseTold}, {Id: 9, Told: fsm.RaiseTold}}}, "1 link_lost a 0 true 1\n2 link_lost b 0 true 0")
	step("over", &fsmpb.ChangeAlarms{Clear: []uint64{1, 9}}, "1 link_lost a 0 false 1\n2 link_lost b 0 true 0")
	if r.Alarm(&fsmpb.ChangeAlarms{Term: 7, Clear: []uint64{2}}) == nil {
		t.Error("the leader of another term was obeyed")
	}
	step("again", &fsmpb.ChangeAlarms{Raise: lost.Raise[:1]}, "1 link_lost a 0 false 1\n2 link_lost b 0 true 0\n3 link_lost a 0 true 0")
	fsmtest.CheckRestored(t, r.M)
}

// What is over makes room, the oldest first; what is raised stays, and a full table takes
// no more.
func TestAlarmsAreBounded(t *testing.T) {
	r := fsmtest.NewRig(t)
	r.Raise(fsm.LevelOperators)
	raise := func(object string) {
		r.Alarm(&fsmpb.ChangeAlarms{Raise: []*fsmpb.Alarm{{Name: "x", Object: object, Text: strings.Repeat("ä", admin.MaxAlarmText)}}})
	}
	raise("stays")
	for i := range uint64(admin.MaxAlarms + 9) {
		raise(fmt.Sprint(i))
		r.Alarm(&fsmpb.ChangeAlarms{Clear: []uint64{i + 2}, Told: []*fsmpb.Alarm{{Id: i + 2, Told: uint32(i) % 2 * fsm.ClearTold}}})
	}
	all := slices.Collect(r.M.View().Alarms())
	if len(all) != admin.MaxAlarms || all[0].Object != "stays" || all[1].Id != 12 || fsmtest.Data(r.M).Counters.AlarmsUntold != 5 {
		t.Errorf("%d alarms, the first %v, then %v; %d were never told", len(all), all[0].Object, all[1].Id, fsmtest.Data(r.M).Counters.AlarmsUntold)
	}
	if n := len(all[1].Text); n != admin.MaxAlarmText {
		t.Errorf("a text of %d bytes", n)
	}
	for i := range admin.MaxAlarms {
		raise(fmt.Sprint("new ", i))
	}
	if all := slices.Collect(r.M.View().Alarms()); len(all) != admin.MaxAlarms || all[0].Object != "stays" || all[admin.MaxAlarms-1].ClearedMs != 0 {
		t.Errorf("%d alarms, the first %v", len(all), all[0])
	}
}

// Calls that the switch no longer has make one alarm until the leader has seen it rest.
func TestStuckCallsAreCounted(t *testing.T) {
	r := fsmtest.Connected(t, "C", "D")
	r.Raise(fsm.LevelOperators)
	r.Say(`C: Originated y/C calling=C called=D
		C: Delivered y/D calling=C called=D
		D: Delivered y/D calling=C called=D`)
	r.Snapshot("A", r.Ordinal)
	if got := r.Alarms(); got != "" {
		t.Errorf("one party of two is stuck, and that is %s", got)
	}
	r.Snapshot("B", r.Ordinal).Snapshot("C", r.Ordinal).Snapshot("D", r.Ordinal)
	if got := r.Alarms(); got != "1 stuck_calls_cleared pbx 2 true 0" {
		t.Errorf("two stuck calls: %s", got)
	}
	r.Alarm(&fsmpb.ChangeAlarms{Clear: []uint64{1}})
	r.Say(`A: Originated z/A calling=A called=B`)
	r.Snapshot("A", r.Ordinal)
	if got := r.Alarms(); got != "1 stuck_calls_cleared pbx 2 false 0\n2 stuck_calls_cleared pbx 1 true 0" {
		t.Errorf("a stuck call later: %s", got)
	}
	r.Say(`A: Originated w/A calling=A called=B
		A: ConnectionCleared w/A`)
	if texts := slices.Collect(r.M.View().Alarms()); len(texts) != 2 || texts[0].Text != "2 stuck calls at switch pbx were cleared" || texts[1].Text != "a stuck call at switch pbx was cleared" {
		t.Errorf("they say %v", texts)
	}
}
