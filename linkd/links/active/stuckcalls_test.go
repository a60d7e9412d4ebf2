package active_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// forgetting is a cluster with calls in every state, of which the switch forgets the
// ringing, the held and the conference without a word.
func forgetting(t *testing.T, settings *fsmpb.Settings, options ...string) (r *linktest.Rig, gone []string) {
	r = linktest.New(t, nil, "a", "b")
	if settings != nil {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	}
	for i := 0; i+1 < len(options); i += 2 {
		r.Configure(options[i], options[i+1])
	}
	r.Begin("a")
	r.Script()
	for _, c := range r.Sim.Truth().Calls {
		for _, p := range c.Connections {
			if p.Device == "1900" || p.Device == "1901" || p.Device == "1905" {
				gone = append(gone, c.ID)
			}
		}
	}
	r.Fault(switchsim.Fault{Kind: "forget", Calls: gone})
	synctest.Wait()
	return r, gone
}

// stuck counts the calls of the state that the switch doesn't have.
func stuck(r *linktest.Rig) (n int) {
	truth := make(map[string]bool)
	for _, c := range r.Sim.Truth().Calls {
		truth[c.Linkage] = true
	}
	for c := range r.State().Calls() {
		if !truth[linktest.HexLinkage(c.Linkage)] {
			n++
		}
	}
	return n
}

// What the switch has forgotten is found and cleared after the limit of its state,
// and what is quiet because nothing happens stays.
func TestAudit(t *testing.T) {
	limits := &fsmpb.Settings{StuckAlertingMs: 60_000, StuckHeldMs: 120_000, StuckConnectedMs: 600_000, StuckQueuedMs: 600_000}
	for name, next := range map[string]string{"one leader": "a", "another leader": "b"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, gone := forgetting(t, limits)
				defer r.Close()
				if len(gone) != 3 || stuck(r) != 3 {
					t.Fatalf("the switch forgot %v, and %d calls are stuck", gone, stuck(r))
				}
				synctest.Sleep(55 * time.Second)
				if n := stuck(r); n != 3 {
					t.Errorf("%d are stuck before the first limit", n)
				}
				if next != "a" { // who goes on watching, and has everything compared first
					r.Nodes["a"].Resign()
					r.Nodes[next].Lead()
					r.Await(10*time.Second, "all is compared", linktest.Ready)
				}
				before := r.State().Counters()
				synctest.Sleep(20 * time.Second)
				if n := stuck(r); next == "a" && n != 2 {
					t.Errorf("%d are stuck after the limit for ringing", n)
				}
				synctest.Sleep(65 * time.Second)
				if n := stuck(r); next == "a" && n != 1 {
					t.Errorf("%d are stuck after the limit for held", n)
				}
				synctest.Sleep(500 * time.Second)
				if calls, _ := r.Compare(); calls != 3 {
					t.Errorf("%d calls are left", calls)
				}
				after := r.State().Counters()
				if n := after.AuditCleared - before.AuditCleared; next == "a" && n < 3 || after.Audits == 0 {
					t.Errorf("%d parties cleared by %d questions", n, after.Audits)
				}
				asked := after.Audits
				time.Sleep(9 * time.Minute)
				if more := r.State().Counters().Audits - asked; more > 20 {
					t.Errorf("%d questions more about calls that are there", more)
				}
				r.Violations()
			})
		})
	}
}

// A device's own average counts: where calls are answered within seconds a ringing
// one is asked about much sooner.
func TestAudit_LearnsWhatIsUsual(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		for range 8 {
			call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
			time.Sleep(2 * time.Second)
			r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
			time.Sleep(time.Second)
			r.Do(switchsim.Move{Action: "clearcall", Call: call})
		}
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Fault(switchsim.Fault{Kind: "forget", Calls: []string{call}})
		synctest.Sleep(25 * time.Second)
		if n := stuck(r); n != 0 {
			t.Errorf("%d calls are stuck", n)
		}
	})
}

func TestAudit_Off(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := forgetting(t, nil, "stuck_calls", "ignore")
		defer r.Close()
		synctest.Sleep(short.Or(10*time.Minute, 3*time.Hour))
		if n := stuck(r); n != 3 {
			t.Errorf("%d calls are stuck", n)
		}
	})
}

// The setting applies to a link that is already active, in both directions.
func TestAudit_SwitchedOnTheActiveLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := forgetting(t, &fsmpb.Settings{StuckAlertingMs: 60_000, StuckHeldMs: 60_000, StuckConnectedMs: 60_000})
		defer r.Close()
		for _, step := range []struct {
			setting string
			stuck   int
		}{{"ignore", 3}, {"ask", 0}} {
			r.Configure("stuck_calls", step.setting)
			synctest.Sleep(2 * time.Minute)
			if n := stuck(r); n != step.stuck || r.Epoch() != 1 {
				t.Errorf("stuck_calls = %s: %d stuck calls in epoch %d, want %d in epoch 1", step.setting, n, r.Epoch(), step.stuck)
			}
		}
	})
}

func TestStuckCallDetectionExaminesOnlyQuietConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		talking := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: talking})
		r.Do(switchsim.Move{Action: "dial", Device: "1902", To: "1903"})
		r.Settle()
		var q active.QuietParties
		v := r.State()
		if got := q.Devices(v, "sw", v.TimeMS()); len(got) != 1 || got[0] != "1903" {
			t.Errorf("the list has %v, want only the ringing connection", got)
		}
		later := v.TimeMS() + time.Hour.Milliseconds()
		if got := q.Devices(v, "sw", later); len(got) != 1 {
			t.Errorf("the list was made twice in one period: %v", got)
		}
		time.Sleep(active.StuckCallsGap)
		if got := q.Devices(v, "sw", later); len(got) != 4 {
			t.Errorf("an hour later the list has %v, want all four connections", got)
		}
	})
}
