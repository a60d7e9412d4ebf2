package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// alarm has the leader of term 1 say what it found.
func (r *rig) alarm(c *fsmpb.ChangeAlarms) *Refusal {
	r.Helper()
	c.Term = max(c.Term, 1)
	return r.apply(&fsmpb.Command{Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: c}})[0].Err
}

// alarms are those in the state: the name, the object, how often, and how it is.
func (r *rig) alarms() string {
	var all []string
	for a := range r.m.View().Alarms() {
		all = append(all, fmt.Sprintf("%d %s %s %d %t %d", a.Id, a.Name, a.Object, a.Count, a.ClearedMs == 0, a.Told))
	}
	return strings.Join(all, "\n")
}

func TestAnAlarmIsRaisedOnce(t *testing.T) {
	singleRun(t, "it sets its feature levels itself")
	r := newRig(t)
	lost := &fsmpb.ChangeAlarms{Raise: []*Alarm{{Name: "link_lost", Object: "a"}, {Name: "link_lost", Object: "b"}, {Name: "link_lost", Object: "a"}}}
	if r.alarm(lost) == nil {
		t.Error("alarms below their feature level")
	}
	r.raise(LevelOperators)
	step := func(what string, c *fsmpb.ChangeAlarms, want string) {
		t.Helper()
		for range 2 { // outcome unknown: proposed again
			if refused := r.alarm(c); refused != nil {
				t.Errorf("%s: %v", what, refused)
			}
		}
		if got := r.alarms(); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", what, got, want)
		}
	}
	step("raised", lost, "1 link_lost a 0 true 0\n2 link_lost b 0 true 0")
	step("told", &fsmpb.ChangeAlarms{Told: []*Alarm{{Id: 1, Told: RaiseTold}, {Id: 9, Told: RaiseTold}}}, "1 link_lost a 0 true 1\n2 link_lost b 0 true 0")
	step("over", &fsmpb.ChangeAlarms{Clear: []uint64{1, 9}}, "1 link_lost a 0 false 1\n2 link_lost b 0 true 0")
	if r.alarm(&fsmpb.ChangeAlarms{Term: 7, Clear: []uint64{2}}) == nil {
		t.Error("the leader of another term was obeyed")
	}
	step("again", &fsmpb.ChangeAlarms{Raise: lost.Raise[:1]}, "1 link_lost a 0 false 1\n2 link_lost b 0 true 0\n3 link_lost a 0 true 0")
	checkRestored(t, r.m)
}

// What is over makes room, the oldest first; what is raised stays, and a full table takes
// no more.
func TestAlarmsAreBounded(t *testing.T) {
	r := newRig(t)
	r.raise(LevelOperators)
	raise := func(object string) {
		r.alarm(&fsmpb.ChangeAlarms{Raise: []*Alarm{{Name: "x", Object: object, Text: strings.Repeat("ä", maxAlarmText)}}})
	}
	raise("stays")
	for i := range uint64(maxAlarms + 9) {
		raise(fmt.Sprint(i))
		r.alarm(&fsmpb.ChangeAlarms{Clear: []uint64{i + 2}, Told: []*Alarm{{Id: i + 2, Told: uint32(i) % 2 * ClearTold}}})
	}
	all := slices.Collect(r.m.View().Alarms())
	if len(all) != maxAlarms || all[0].Object != "stays" || all[1].Id != 12 || r.m.s.counters.AlarmsUntold != 5 {
		t.Errorf("%d alarms, the first %v, then %v; %d were never told", len(all), all[0].Object, all[1].Id, r.m.s.counters.AlarmsUntold)
	}
	if n := len(all[1].Text); n != maxAlarmText {
		t.Errorf("a text of %d bytes", n)
	}
	for i := range maxAlarms {
		raise(fmt.Sprint("new ", i))
	}
	if all := slices.Collect(r.m.View().Alarms()); len(all) != maxAlarms || all[0].Object != "stays" || all[maxAlarms-1].ClearedMs != 0 {
		t.Errorf("%d alarms, the first %v", len(all), all[0])
	}
}

// Calls that the switch no longer has make one alarm until the leader has seen it rest.
func TestStuckCallsAreCounted(t *testing.T) {
	r := connected(t, "C", "D")
	r.raise(LevelOperators)
	r.say(`C: Originated y/C calling=C called=D
		C: Delivered y/D calling=C called=D
		D: Delivered y/D calling=C called=D`)
	r.snapshot("A", r.ordinal)
	if got := r.alarms(); got != "" {
		t.Errorf("one party of two is stuck, and that is %s", got)
	}
	r.snapshot("B", r.ordinal).snapshot("C", r.ordinal).snapshot("D", r.ordinal)
	if got := r.alarms(); got != "1 stuck_calls_cleared pbx 2 true 0" {
		t.Errorf("two stuck calls: %s", got)
	}
	r.alarm(&fsmpb.ChangeAlarms{Clear: []uint64{1}})
	r.say(`A: Originated z/A calling=A called=B`)
	r.snapshot("A", r.ordinal)
	if got := r.alarms(); got != "1 stuck_calls_cleared pbx 2 false 0\n2 stuck_calls_cleared pbx 1 true 0" {
		t.Errorf("a stuck call later: %s", got)
	}
	r.say(`A: Originated w/A calling=A called=B
		A: ConnectionCleared w/A`)
	if texts := slices.Collect(r.m.View().Alarms()); len(texts) != 2 || texts[0].Text != "2 stuck calls at switch pbx were cleared" || texts[1].Text != "a stuck call at switch pbx was cleared" {
		t.Errorf("they say %v", texts)
	}
}
