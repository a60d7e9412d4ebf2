package links

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/transport/switchsim"
)

// standbys names the links on which the followers b and c could take over without a gap.
func (r *rig) standbys() string {
	return fmt.Sprint(r.nodes["b"].continuing(), r.nodes["c"].continuing())
}

// The leader dies together with its link, and a whole call passes before the election.
func TestLossOfLeaderAndLinkLosesNothing(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": nil, "asterisk": asterisk} {
		for _, how := range []string{"reset", "silent"} {
			for _, elected := range []string{"b", "c"} {
				t.Run(name+" "+how+" "+elected, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						r := stillRig(t, protocol, "a", "b", "c")
						defer r.close()
						r.leadWithSurveys(func(_ *rigNode, o *Options) {
							if how == "silent" { // nothing proves the end of a process on a dead host
								o.Unheard, o.Ended = o.Ended, func(string) bool { return false }
							}
						})
						from := r.end()
						r.nodes["a"].kill()
						for id := range r.nodes {
							r.net.Cut("node:"+id, "switch:1")
							if how == "reset" {
								r.net.Reset("node:"+id, "switch:1")
							}
						}
						call := r.do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
						r.do(switchsim.Move{Action: "clearcall", Call: call})
						r.settle()
						r.nodes[elected].lead()
						r.await(3*time.Second, "the claim of l2", func(v *fsm.State) bool { return linkUp("l2")(v) && ready(v) })
						got, gaps := r.told(from)["1900"], r.reportedGaps(from)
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
		r := stillRig(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		cut := func(node string) {
			r.net.Cut("node:"+node, "switch:2")
			r.net.Reset("node:"+node, "switch:2")
		}
		for _, step := range []struct {
			name   string
			change func()
			want   string
		}{
			{"the start", func() {}, "[l1] [l2]"},
			{"c loses l2", func() { cut("c") }, "[l2] [l1]"},
			{"b loses l2", func() { cut("b") }, "[l1] [l1]"},
			{"l2 returns for c", func() { r.net.Heal("node:c", "switch:2") }, "[l1] [l2]"},
		} {
			step.change()
			time.Sleep(time.Minute)
			if got := r.standbys(); got != step.want {
				t.Errorf("after %s, the followers stand by on %s, want %s", step.name, got, step.want)
			}
		}
	})
}

// Both followers are on l1 after an outage of l2, and the leader's spare takes the last of four monitors.
func TestStandbyMovesDespiteAMonitorLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents, o.CSTA.MaxDeviceMonitors = 2, 4 }, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		for id := range r.nodes {
			r.net.Cut("node:"+id, "switch:2")
			r.net.Reset("node:"+id, "switch:2")
		}
		for _, id := range []string{"a", "b", "c"} {
			for range 40 {
				time.Sleep(time.Second)
				if r.standbys() == "[] []" {
					t.Fatal("no follower covers a failover")
				}
			}
			r.net.Heal("node:"+id, "switch:2")
		}
		time.Sleep(time.Minute)
		if got := r.standbys(); got != "[l1] [l2]" && got != "[l2] [l1]" {
			t.Errorf("the followers stand by on %s, want one on each link", got)
		}
		for _, id := range []string{"b", "c"} {
			if r.nodes[id].respond(placement.Survey{})["sw"].Limited {
				t.Errorf("%s still reports a limit", id)
			}
		}
	})
}

func TestSlowSwitchMovesNoStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		r.fault(switchsim.Fault{Kind: "hang", Seconds: 15})
		for _, id := range []string{"c", "a"} {
			r.nodes[id].respond(placement.Survey{Probe: []string{"sw"}})
		}
		for range 14 {
			time.Sleep(time.Second)
			if b, c := r.nodes["b"].link("l2"), r.nodes["c"].link("l1"); b.State != Idle || c.State != Idle {
				t.Fatalf("l2 is %s on b, and l1 is %s on c; want both idle", b.State, c.State)
			}
		}
	})
}

// A switch that allows four monitors per device must never be asked for a fifth.
func TestRestartedFollowerMonitorsOnlyItsPlannedLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b", "c")
		defer r.close()
		r.leadWithSurveys(func(*rigNode, *Options) {})
		r.nodes["c"].kill()
		time.Sleep(10*time.Second + placement.SurveyEvery/5)
		r.revive("c")
		for range 700 {
			r.settle()
			if n := r.nodes["c"].link("l1").Monitors + r.nodes["b"].link("l2").Monitors; n > 0 {
				t.Fatalf("the followers have %d monitors outside the plan", n)
			}
		}
		if got := r.standbys(); got != "[l1] [l2]" {
			t.Errorf("the followers stand by on %s", got)
		}
	})
}
