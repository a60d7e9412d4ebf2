package gaps_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// suspect requests a snapshot as stuck-call detection does.
func (r site) suspect(device string) {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: device, Audit: true}}})
}

// findStuck has a suspected device's snapshots list only some calls, for 5 s.
func (r site) findStuck(device string, calls ...string) {
	r.suspect(device)
	r.Snapshot(device, r.Ordinal, calls...).Pass(5000)
	r.Snapshot(device, r.Ordinal, calls...).Snapshot(device, r.Ordinal, calls...)
}

func TestStuckCallIsALocalGapUnlessItsEndWasOnItsWay(t *testing.T) {
	for name, c := range map[string]struct {
		late, want string
		cleared    uint64
	}{
		"stuck":      {want: "0..105 stuck call at device A", cleared: 1},
		"on its way": {late: "A: ConnectionCleared x/A"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.Pass(100_000)
			r.suspect("A")
			r.Snapshot("A", r.Ordinal).Say(c.late).Pass(5000)
			r.Snapshot("A", r.Ordinal)
			r.Snapshot("A", r.Ordinal).WantCalls("")
			r.want(c.want)
			if n := r.M.View().Counters().AuditCleared; n != c.cleared {
				t.Errorf("%d connections count as stuck, want %d", n, c.cleared)
			}
		})
	}
}

func TestStuckCallMarksOnlyItsOwnRecord(t *testing.T) {
	for _, protocol := range []string{"csta", "broadworks", "asterisk", "freeswitch"} {
		r := newSite(t, fsm.MaxLevel, withJournal()...)
		if protocol != "csta" {
			r.editSwitch(func(s *fsmpb.Switch) { s.Protocol = protocol })
		}
		r.Say("A: Originated y/A calling=A called=B\nB: Delivered y/B calling=A called=B").Pass(100_000)
		r.findStuck("B")
		r.Snapshot("A", r.Ordinal, "x:connected").Pass(60_000)
		for _, x := range r.Seen() {
			if x.GetStatus().GetStatus() == fsm.StatusMessagesLost {
				t.Errorf("%s: clients receive %v", protocol, x)
			}
		}
		s := fsmtest.Data(r.M)
		if j := s.Journals.At("pbx"); j.LastGap != 0 || len(j.Outages) > 0 {
			t.Errorf("%s: the journal has a reset or an outage: %v", protocol, j)
		}
		if stuck, _ := r.M.View().EndedCall("pbx", 1); !stuck.GetGap() || s.CallRecords.At(1).Gap {
			t.Errorf("%s: want a gap in %v, and in no other record", protocol, stuck)
		}
	}
}

func TestStuckCallBesideAMissedCallIsNotLocal(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.Pass(100_000)
	r.findStuck("A", "y:alerting")
	r.want("45..105 missed_events 1")
}

func TestStuckCallDoesNotEndAtAnEarlierGap(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "B"}}})
	r.Snapshot("B", r.Ordinal).Pass(100_000)
	r.findStuck("A")
	if c, _ := r.M.View().EndedCall("pbx", 1); c.GetTalkMs() != 105_000 {
		t.Errorf("want 105 s of talk in %v", c)
	}
}

func TestLocalGapsLeaveOtherGapsAlone(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.findStuck("A")
	r.Down().Pass(2000)
	r.reconnect()
	r.want("0..7 no_link 2, 0..5 stuck call at device A")
	for i := range 70 {
		r.Say(fmt.Sprintf("A: Delivered y%d/A calling=55 called=A", i))
		r.findStuck("A")
	}
	v := r.M.View()
	if gaps, local := v.Gaps("pbx"), v.LocalGaps("pbx"); len(gaps) != 1 || gaps[0].ToMs != r.start+7000 || len(local) != 64 {
		t.Errorf("%d local gaps beside %v; want 64 beside the outage", len(local), gaps)
	}
}
