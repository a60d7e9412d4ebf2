package journal_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// sayWithheld applies an event that identifies a party which withholds its number.
func sayWithheld(r *fsmtest.Rig, line, party string) {
	e := r.Parse(line)
	e.Withheld = []string{party}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
}

func TestSuccessorKeepsANumberWithheld(t *testing.T) {
	r := subscribed(t)
	say(r, "A: Originated x/A calling=A called=55 linkage=L")
	sayWithheld(r, "A: Established x/77 calling=A called=55 linkage=L", "77")
	check := func(when string, id uint64) {
		t.Helper()
		if c, _ := r.M.View().CallRecord("pbx", id); c.GetAnsweredBy() != "77" || !slices.Contains(c.GetWithheld(), "77") {
			t.Errorf("%s: answered by %q, withheld %q; want 77 in both", when, c.GetAnsweredBy(), c.GetWithheld())
		}
	}
	check("before the outage", 1)
	r.Down().Pass(links.DefaultLinger).Claim("one")
	resync(r, map[string][]string{"A": {"n:connected linkage=L"}})
	check("after the resync", 2)
	sayWithheld(r, "A: Delivered n/88 calling=A called=88", "88")
	check("after another withheld party has joined", 2)
	say(r, "A: Held n/A\nA: Originated y/A calling=A called=B\nB: Delivered y/B calling=A called=B")
	say(r, "A: Conferenced n/A second=y/A list=z/A<n/A:connected,z/B<y/B:alerting")
	check("after a conference under a new ID", 4)
}

// afterRefusal has a suspended record that the resync could not decide, because its DN has no monitor.
func afterRefusal(t *testing.T, protocol string) *fsmtest.Rig {
	r := subscribed(t)
	r.Txn().Store.Writers().Switches.Edit(fsmtest.Data(r.M).Switches.At("pbx"), func(s *fsmpb.Switch) { s.Protocol = protocol })
	say(r, answeredByA)
	r.Down().Pass(links.DefaultLinger).Claim("one")
	r.Fact(monitor("A", "operation"))
	resync(r, nil)
	if r.Pass(state.Minute); records(r) != "1 from 55" || strings.Count(events(r), "gap") != 1 {
		t.Fatalf("records %s, events %s", records(r), events(r))
	}
	return r
}

func TestUndecidedRecordMakesNoGapOfAFailover(t *testing.T) {
	r := afterRefusal(t, "csta")
	before := events(r)
	r.Stood("B", "C", "Q", "V")
	if r.Pass(state.Minute).Pass(state.Minute); events(r) != before {
		t.Errorf("the failover added the events%s", strings.TrimPrefix(events(r), before))
	}
}

func TestUndecidedRecordEndsWithItsDevicesFirstSnapshot(t *testing.T) {
	for _, protocol := range []string{"csta", "asterisk", "broadworks"} {
		r := afterRefusal(t, protocol)
		r.Fact(monitor("A", ""))
		if r.Snapshot("A", r.Ordinal).Pass(state.Second); records(r) != "1 ANSWERED" {
			t.Errorf("%s: got %s", protocol, records(r))
		}
	}
}
