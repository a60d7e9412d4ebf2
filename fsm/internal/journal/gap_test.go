package journal_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func putSwitch(r *fsmtest.Rig, sw *fsmpb.Switch) {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
}

func TestRequestForASnapshotIsNoGapOnASoftswitch(t *testing.T) {
	for missed, want := range map[bool]int{false: 0, true: 1} {
		r := subscribed(t)
		putSwitch(r, &fsmpb.Switch{Name: "pbx", Protocol: "broadworks"})
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Missed: missed}}})
		if resync(r, nil); strings.Count(events(r), "gap") != want {
			t.Errorf("missed %t: events %q, want %d gaps", missed, events(r), want)
		}
	}
}

func TestGapIsNotReportedWhileTheSwitchHasNoLink(t *testing.T) {
	r := subscribed(t)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Missed: true}}})
	if r.Down().Pass(state.Minute); strings.Contains(events(r), "gap") {
		t.Errorf("events without a link: %s", events(r))
	}
	r.Claim("one")
	if resync(r, nil); strings.Count(events(r), "gap") != 1 {
		t.Errorf("events after the resync: %s", events(r))
	}
}

// Below LevelEndsAwaitLink, the model ends such a call by its own timer, before linger.
func TestRecordOfAPassedOnCallStaysOpenWithoutALink(t *testing.T) {
	r := subscribed(t)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1"}}}})
	putSwitch(r, &fsmpb.Switch{Name: "pbx", Island: "n1", Settings: []*fsmpb.Option{{Name: "linger", Value: "10m"}}})
	say(r, "A: Delivered x/A calling=55 called=A\nA: Diverted x/A")
	r.Down().Pass(2 * state.Minute).WantCalls(strings.TrimSpace(r.SinceLevel(state.LevelEndsAwaitLink, "1 55=connected")))
	if records(r) != "1 from 55" {
		t.Errorf("records: %s", records(r))
	}
}

func TestJournalCoversVisitsFromTheirLevelOn(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelVisits - 1)
	r.Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	for _, level := range []uint32{state.LevelVisits - 1, fsm.MaxLevel} {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}})
		if j, _ := r.M.View().Journal("pbx"); (j.CoveredMs != 0) != (level >= state.LevelVisits) {
			t.Errorf("at level %d the journal covers visits from %d", level, j.CoveredMs)
		}
	}
}
