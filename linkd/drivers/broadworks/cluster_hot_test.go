package broadworks_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// withHotStandby runs each of these tests in a synctest bubble.

func TestHotStandbyLosesNoEvent(t *testing.T) {
	for name, fault := range map[string]func(*hotRig){
		"two crashes": func(r *hotRig) {
			r.crash("a", "b")
			r.crash("b", "c")
		},
		"switchover and back": func(r *hotRig) {
			r.Nodes["a"].Resign()
			r.Nodes["b"].Lead()
			r.play(time.Second)
			r.crash("b", "a")
		},
		"re-election": func(r *hotRig) {
			r.Nodes["a"].Resign()
			r.play(time.Second)
			r.Nodes["a"].Lead()
		},
		"change of link": func(r *hotRig) {
			if err := r.Nodes["a"].Links.Switch("l2"); err != nil {
				r.T.Fatal(err)
			}
		},
		"restart of the link": func(r *hotRig) {
			if err := r.Nodes["a"].Links.Restart("l1"); err != nil {
				r.T.Fatal(err)
			}
		},
		"silent XSP": func(r *hotRig) {
			for node := range r.Nodes {
				r.Net.Cut("node:"+node, "switch:1")
			}
		},
		"XSP that closes its connections": func(r *hotRig) { r.Fault(switchsim.Fault{Kind: "drop", Link: 1}) },
		"45 s without a leader": func(r *hotRig) {
			r.Nodes["a"].Kill()
			r.play(45 * time.Second)
			r.Nodes["b"].Lead()
		},
		"pause of the server": func(r *hotRig) { r.Fault(switchsim.Fault{Kind: "hang", Seconds: 4}) },
	} {
		t.Run(name, func(t *testing.T) {
			withHotStandby(t, hotSetup{}, func(_ *testing.T, r *hotRig) {
				r.awaitCover(0, "b", "c")
				r.play(time.Second)
				fault(r)
				r.play(6 * time.Second)
				r.wantGaps()
			})
		})
	}
}

func TestHotStandbyContinuesAgentsAndSettings(t *testing.T) {
	withHotStandby(t, hotSetup{}, func(t *testing.T, r *hotRig) {
		r.News()
		r.Nodes["a"].Kill()
		for _, on := range []bool{true, false, true} {
			r.Do(switchsim.Move{Action: "dnd", Device: "1903", On: on})
		}
		r.Do(switchsim.Move{Action: "agent", Device: "1000", State: "notReady"})
		r.Do(switchsim.Move{Action: "agent", Device: "1000", State: "ready"})
		time.Sleep(5 * time.Second)
		r.Leads("b")
		r.wantGaps()
		var features, agents int
		for _, record := range r.News() {
			if record.GetFeature() != nil {
				features++
			}
			if record.GetAgent() != nil {
				agents++
			}
		}
		if features != 3 || agents != 2 {
			t.Errorf("%d changes of settings and %d of agents, want 3 and 2", features, agents)
		}
	})
}

func TestClaimWithoutCoverReportsEveryLoss(t *testing.T) {
	withHotStandby(t, hotSetup{}, func(t *testing.T, r *hotRig) {
		made := r.Sim.Xsi().Counters.Subscribed
		for _, n := range r.Nodes {
			n.Kill()
		}
		r.play(time.Second)
		r.Revive("b")
		r.Nodes["b"].Lead()
		r.play(8 * time.Second)
		r.wantEveryLossReported()
		if again := r.Sim.Xsi().Counters.Subscribed - made; again != 0 || !r.ReportedGaps(r.since)["1903"] {
			t.Errorf("%d subscriptions were not adopted, and the gaps are %v", again, r.ReportedGaps(r.since))
		}
	})
}

func TestHotStandbyRegainsCoverAfterTheServersFaults(t *testing.T) {
	for _, fault := range []switchsim.Fault{
		{Kind: "losenumbers", Next: 10},
		{Kind: "failover", Server: 1, Percent: 100},
		{Kind: "forgetset"},
		{Kind: "forgetsubscription", Device: "1900"},
		{Kind: "terminate", Reason: "Expired"},
	} {
		t.Run(fault.Kind, func(t *testing.T) {
			withHotStandby(t, hotSetup{settings: map[string]string{"audit": "10s"}}, func(_ *testing.T, r *hotRig) {
				r.Fault(fault)
				r.play(15 * time.Second)
				time.Sleep(3 * time.Second)
				r.wantEveryLossReported()
				sw, _ := r.State().Switch("sw")
				active, _ := r.State().Link(sw.Link)
				r.awaitCover(30*time.Second, slices.DeleteFunc([]string{"a", "b", "c"}, func(n string) bool { return n == active.Node })...)
			})
		})
	}
}

func TestDifferingSubscriptionsWithdrawTheCover(t *testing.T) {
	withHotStandby(t, hotSetup{}, func(t *testing.T, r *hotRig) {
		link := r.Nodes["b"].Continuing()[0]
		r.play(3 * time.Second)
		if l := r.Nodes["b"].Link(link); l.Matched < 30 || l.Differed+l.Missing != 0 {
			t.Fatalf("equal subscriptions: %+v", l)
		}
		r.Fault(switchsim.Fault{Kind: "differ", Next: 3})
		r.play(10 * time.Second)
		l := r.Nodes["b"].Link(link)
		if l.Differed != 1 || l.Missing != 0 || !strings.Contains(l.Difference, "at DN 1900") {
			t.Errorf("%d events differed and %d were missing: %q", l.Differed, l.Missing, l.Difference)
		}
		if r.covers("b") || !slices.Contains(r.findings("b"), "event_order") {
			t.Errorf("cover %t, findings %v", r.covers("b"), r.findings("b"))
		}
		r.awaitCover(time.Minute, "b")
	})
}

func TestHotStandbyIsTurnedOnAndOff(t *testing.T) {
	redelivers := func(o *switchsim.Options) { o.Xsi.LeastHelpful = false }
	withHotStandby(t, hotSetup{server: redelivers, settings: map[string]string{"hot_standby": "false"}}, func(t *testing.T, r *hotRig) {
		shared := r.subscriptions()
		r.Configure("hot_standby", "true")
		r.play(20 * time.Second)
		own := r.subscriptions()["holdline-a"]
		r.wantSubscriptions(map[string]int{"holdline-a": own, "holdline-b": own, "holdline-c": own})
		r.crash("a", "b")
		r.wantGaps()

		r.Configure("hot_standby", "false")
		r.play(20 * time.Second)
		r.wantEveryLossReported()
		r.wantSubscriptions(shared) // also without those of the dead node
		for n := range r.State().Notes("sw") {
			if strings.HasPrefix(n.Key, "target/") || n.Key == "applications" {
				t.Errorf("the note %s is left", n.Key)
			}
		}
	})
}

func TestRemovedNodeAndDeviceLeaveNoSubscription(t *testing.T) {
	withHotStandby(t, hotSetup{}, func(_ *testing.T, r *hotRig) {
		left := r.subscriptions()["holdline-a"] - 6
		r.Nodes["c"].Kill()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "c"}}})
		r.Unmonitor("1903")
		time.Sleep(5 * time.Second)
		r.wantSubscriptions(map[string]int{"holdline-a": left, "holdline-b": left})
	})
}

func TestLeadersSubscriptionsComeFirstAtALimit(t *testing.T) {
	withHotStandby(t, hotSetup{server: func(o *switchsim.Options) { o.Xsi.MaxSubscriptions = 50 }}, func(t *testing.T, r *hotRig) {
		needed := r.subscriptions()["holdline-a"]
		if len(r.findings("a")) > 0 || r.covers("b") || !slices.Contains(r.findings("b"), "subscription_refused") {
			t.Errorf("the leader's findings are %v, and a standby's %v", r.findings("a"), r.findings("b"))
		}
		r.crash("a", "b")
		r.play(8 * time.Second)
		r.wantEveryLossReported()
		if got := r.subscriptions(); got["holdline-b"] != needed {
			t.Errorf("the server has the subscriptions %v, and the new leader needs %d", got, needed)
		}
	})
}

func TestLeaderEvictsItsRivalsAtALimitPerPackage(t *testing.T) {
	withHotStandby(t, hotSetup{server: func(o *switchsim.Options) { o.Xsi.MaxPerPackage = 2 }}, func(t *testing.T, r *hotRig) {
		before := r.subscriptions()
		poorer, richer := "b", "c"
		if before["holdline-b"] > before["holdline-c"] {
			poorer, richer = richer, poorer
		}
		r.Nodes[richer].Kill() // leadership would move to it
		r.crash("a", poorer)
		r.play(8 * time.Second)
		r.wantEveryLossReported()
		got := r.subscriptions()
		needed, total := before["holdline-a"], got["holdline-a"]+got["holdline-b"]+got["holdline-c"]
		if got["holdline-"+poorer] != needed || total != 2*needed {
			t.Errorf("the subscriptions were %v, and are %v with %s as the leader", before, got, poorer)
		}
	})
}

func TestLeaderKeepsTheSharedSetUntilItsControllerIsReady(t *testing.T) {
	redelivers := func(o *switchsim.Options) { o.Xsi.LeastHelpful = false }
	setup := hotSetup{server: redelivers, settings: map[string]string{"hot_standby": "false", "controller": "routing"}}
	withHotStandby(t, setup, func(t *testing.T, r *hotRig) {
		shared := r.subscriptions()["holdline"]
		r.Fault(switchsim.Fault{Kind: "answer", HTTPStatus: http.StatusForbidden, Services: []string{"applicationcontroller"}})
		r.Configure("hot_standby", "true")
		r.play(40 * time.Second)
		if got := r.subscriptions()["holdline"]; got != shared {
			t.Errorf("the shared set has %d subscriptions, want %d", got, shared)
		}
		if found := r.findings("a"); !slices.Contains(found, "controller_refused") || !slices.Contains(found, "move_waiting") {
			t.Errorf("the leader's findings are %v", found)
		}
		for _, l := range r.Nodes["a"].Links.Status() {
			if l.Outdated {
				t.Errorf("status advises a restart of link %s, which would cause a gap", l.Name)
			}
		}

		r.Fault(switchsim.Fault{Kind: "clear"})
		r.play(30 * time.Second)
		if got := r.subscriptions()["holdline"]; got != 0 {
			t.Errorf("the shared set still has %d subscriptions", got)
		}
		r.wantGaps()
	})
}

func TestHotStandbyFollowsAHotelingGuest(t *testing.T) {
	setup := hotSetup{settings: map[string]string{"hoteling": "true", "genesys_connector": "true"}}
	withHotStandby(t, setup, func(t *testing.T, r *hotRig) {
		r.Unmonitor("1000")
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1903", AgentId: "1000", Option: "loggedOn"})
		time.Sleep(time.Second)
		r.awaitCover(time.Second, "b")
		r.Nodes["a"].Kill()
		r.Do(switchsim.Move{Action: "inbound", To: "1000"})
		r.Do(switchsim.Move{Action: "answer", Device: "1000"})
		r.Do(switchsim.Move{Action: "clear", Device: "1000"})
		r.played["1903"] = []string{"delivered", "established", "connectionCleared"}
		r.Leads("b")
		r.wantGaps()
	})
}

func TestEachNodeKeepsItsControllerReady(t *testing.T) {
	withHotStandby(t, hotSetup{settings: map[string]string{"controller": "routing"}}, func(t *testing.T, r *hotRig) {
		got := r.Sim.Xsi().Controllers
		if len(got) != 3 || got["routing-a"] != "ready" || got["routing-b"] != "ready" || got["routing-c"] != "ready" {
			t.Errorf("the controllers are %v", got)
		}
	})
}

func TestOwnSubscriptionsAreRenewed(t *testing.T) {
	short.Skip(t)
	withHotStandby(t, hotSetup{server: func(o *switchsim.Options) { o.Xsi.SubscriptionExpires = 60 }}, func(t *testing.T, r *hotRig) {
		time.Sleep(100 * time.Second)
		r.crash("a", "b")
		r.wantGaps()
		if n := r.Sim.Xsi().Counters.Expired; n != 0 {
			t.Errorf("%d subscriptions have expired", n)
		}
	})
}
