package placer_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/transport/switchsim"
)

// standbys names the links on which the followers b and c could take over without a gap.
func standbys(r *linktest.Rig) string {
	return fmt.Sprint(r.Nodes["b"].Continuing(), r.Nodes["c"].Continuing())
}

// The leader dies together with its link, and a whole call passes before the election.
func TestLossOfLeaderAndLinkLosesNothing(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": nil, "asterisk": linktest.Asterisk} {
		for _, how := range []string{"reset", "silent"} {
			for _, elected := range []string{"b", "c"} {
				t.Run(name+" "+how+" "+elected, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						r := linktest.NewUnstarted(t, protocol, "a", "b", "c")
						defer r.Close()
						r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) {
							if how == "silent" { // nothing proves the end of a process on a dead host
								o.Unheard, o.Ended = o.Ended, func(string) bool { return false }
							}
						})
						from := r.End()
						r.Nodes["a"].Kill()
						for id := range r.Nodes {
							r.Net.Cut("node:"+id, "switch:1")
							if how == "reset" {
								r.Net.Reset("node:"+id, "switch:1")
							}
						}
						call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
						r.Do(switchsim.Move{Action: "clearcall", Call: call})
						r.Settle()
						r.Nodes[elected].Lead()
						r.Await(3*time.Second, "the claim of l2", func(v *fsm.State) bool { return linktest.LinkUp("l2")(v) && linktest.Ready(v) })
						got, gaps := r.Told(from)["1900"], r.ReportedGaps(from)
						if !slices.Equal(got, []string{"delivered", "connectionCleared"}) || len(gaps) > 0 {
							t.Errorf("1900 had the events %v, and there are gaps at %v", got, gaps)
						}
					})
				})
			}
		}
	}
}

func TestStandbysAreSpreadOverTheLinksThatFollowersReach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		cut := func(node string) {
			r.Net.Cut("node:"+node, "switch:2")
			r.Net.Reset("node:"+node, "switch:2")
		}
		for _, step := range []struct {
			name   string
			change func()
			want   string
		}{
			{"the start", func() {}, "[l1] [l2]"},
			{"c loses l2", func() { cut("c") }, "[l2] [l1]"},
			{"b loses l2", func() { cut("b") }, "[l1] [l1]"},
			{"l2 returns for c", func() { r.Net.Heal("node:c", "switch:2") }, "[l1] [l2]"},
		} {
			step.change()
			time.Sleep(time.Minute)
			if got := standbys(r); got != step.want {
				t.Errorf("after %s, the followers stand by on %s, want %s", step.name, got, step.want)
			}
		}
	})
}

// Both followers are on l1 after an outage of l2, and the leader's spare takes the last of four monitors.
func TestStandbyMovesDespiteAMonitorLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents, o.CSTA.MaxDeviceMonitors = 2, 4 }, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		for id := range r.Nodes {
			r.Net.Cut("node:"+id, "switch:2")
			r.Net.Reset("node:"+id, "switch:2")
		}
		for _, id := range []string{"a", "b", "c"} {
			for range 40 {
				time.Sleep(time.Second)
				if standbys(r) == "[] []" {
					t.Fatal("no follower covers a failover")
				}
			}
			r.Net.Heal("node:"+id, "switch:2")
		}
		time.Sleep(time.Minute)
		if got := standbys(r); got != "[l1] [l2]" && got != "[l2] [l1]" {
			t.Errorf("the followers stand by on %s, want one on each link", got)
		}
		for _, id := range []string{"b", "c"} {
			if r.Nodes[id].Respond(placement.Survey{})["sw"].Limited {
				t.Errorf("%s still reports a limit", id)
			}
		}
	})
}

func TestSlowSwitchMovesNoStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		r.Fault(switchsim.Fault{Kind: "hang", Seconds: 15})
		for _, id := range []string{"c", "a"} {
			r.Nodes[id].Respond(placement.Survey{Probe: []string{"sw"}})
		}
		for range 14 {
			time.Sleep(time.Second)
			if b, c := r.Nodes["b"].Link("l2"), r.Nodes["c"].Link("l1"); b.State != links.Idle || c.State != links.Idle {
				t.Fatalf("l2 is %s on b, and l1 is %s on c; want both idle", b.State, c.State)
			}
		}
	})
}

// A switch that allows four monitors per device must never be asked for a fifth.
func TestRestartedFollowerMonitorsOnlyItsPlannedLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil)
		r.Nodes["c"].Kill()
		time.Sleep(10*time.Second + placement.SurveyEvery/5)
		r.Revive("c")
		for range 700 {
			r.Settle()
			if n := r.Nodes["c"].Link("l1").Monitors + r.Nodes["b"].Link("l2").Monitors; n > 0 {
				t.Fatalf("the followers have %d monitors outside the plan", n)
			}
		}
		if got := standbys(r); got != "[l1] [l2]" {
			t.Errorf("the followers stand by on %s", got)
		}
	})
}
