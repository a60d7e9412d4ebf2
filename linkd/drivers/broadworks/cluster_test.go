package broadworks_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// One path from end to end: subscriptions, live events, and the state that they make.
func TestBroadWorksCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		time.Sleep(100 * time.Millisecond)
		if n := r.CompareXsi(); n != 1 {
			t.Errorf("%d parts were compared, want 1", n)
		}
		r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
		time.Sleep(100 * time.Millisecond)
		r.CompareXsi()
		r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		time.Sleep(100 * time.Millisecond)
		r.CompareXsi()
		r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
		time.Sleep(100 * time.Millisecond)
		r.CompareXsi()
		if n := r.State().CallCount(); n != 0 {
			t.Errorf("%d calls are left", n)
		}
		var told []string
		for _, c := range changes(r) {
			told = append(told, c.Type.String()+" "+c.Device)
		}
		want := []string{"DELIVERED 1900", "ESTABLISHED 1900", "HELD 1900", "CONNECTION_CLEARED 1900", "CONNECTION_CLEARED +19005550100"}
		if !slices.Equal(told, want) {
			t.Errorf("told %q, want %q", told, want)
		}
		if n := r.State().Counters().Unsynced; n != 0 {
			t.Errorf("%d parties were not in line", n)
		}
		r.Violations()
	})
}

// changes are the calls' changes that the state told.
func changes(r *linktest.Rig) (list []*fsmpb.CallChange) {
	_ = r.State().Feed().After(fsm.Position{}, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			list = append(list, c)
		}
		return true
	})
	return list
}

// Traffic of every kind that the simulated people make, and the script's transfers and
// conferences: the state has what the switch has.
func TestBroadWorksTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Sim.SetRate(2)
		time.Sleep(time.Minute)
		r.Sim.SetRate(0)
		r.Script()
		time.Sleep(300 * time.Millisecond)
		if n := r.CompareXsi(); n < 5 {
			t.Errorf("%d parts were compared", n)
		}
		time.Sleep(10 * time.Minute)
		r.CompareXsi()
		r.Violations()
		c := r.State().Counters()
		t.Logf("facts %d, twins %d, late %d, illegal %d, unsynced %d, found %d, stuck %d, ambiguous %d",
			c.Facts, c.Twins, c.LateFacts, c.Illegal, c.Unsynced, c.FoundCalls, c.StuckCleared, c.Ambiguous)
		if c.Unsynced != 0 {
			t.Errorf("%d parties were not in line", c.Unsynced)
		}
	})
}
