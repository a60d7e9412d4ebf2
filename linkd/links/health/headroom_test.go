package health_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/transport/switchsim"
)

// monitorLimits are switches with some standby, and whether they have room for a planned move.
var monitorLimits = map[string]struct {
	standby string
	limit   func(*switchsim.Options)
	hasRoom bool
}{
	"hot, no limit":        {"hot", nil, true},
	"hot, one per device":  {"hot", func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }, false},
	"hot, a few to spare":  {"hot", func(o *switchsim.Options) { o.CSTA.MaxTotalMonitors = 30 }, false},
	"warm, no limit":       {"warm", nil, true},
	"warm, two per device": {"warm", func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 2 }, true},
	"warm, one per device": {"warm", func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }, false},
	"warm, a few to spare": {"warm", func(o *switchsim.Options) { o.CSTA.MaxTotalMonitors = 30 }, false},
}

// checkMove waits for minutes, and requires either a move without a gap, or a note on l1 that names a command.
func checkMove(r *linktest.Rig, leader *linktest.Node, wantMove bool, command string) {
	r.T.Helper()
	start, epoch := r.Now(), r.Epoch()
	time.Sleep(150 * time.Second)
	if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
		r.T.Errorf("a healthy cluster had gaps: %v", gaps)
	}
	if wantMove {
		wantClaims(r, epoch, 1)
		return
	}
	wantClaims(r, epoch, 0)
	all := leader.Links.BrokenAssumptions("l1")
	namesCommand := func(n links.BrokenAssumption) bool {
		return n.Name == "move_waiting" && strings.HasSuffix(n.Remedy, command)
	}
	if !slices.ContainsFunc(all, namesCommand) {
		r.T.Errorf("no note names %q: %+v", command, all)
	}
}

func TestFailbackIsMadeOnlyWithoutAGap(t *testing.T) {
	for name, tc := range monitorLimits {
		t.Run(name, func(t *testing.T) {
			refusalCase{settings: []string{"standby", tc.standby}, limits: tc.limit, nodes: 1}.run(t, func(r *linktest.Rig) {
				r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 20})
				r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
				time.Sleep(15 * time.Second)
				r.Await(0, "the other link", monitoredOn("l2"))
				a := r.Nodes["a"]
				checkMove(r, a, tc.hasRoom, "linkctl links switch l1")
				if err := a.Links.Switch("l1"); err != nil {
					t.Fatal(err)
				}
				r.Await(30*time.Second, "the better link", monitoredOn("l1"))
			})
		})
	}
}

// Another application has all monitors of one DN, so that the active link has no events of it to lose.
func TestDNWithoutAMonitorHoldsNoMoveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.Configure("monitor_all", "true")
		r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1901", Error: "subscribedResourceAvailability/objectMonitorLimitExceeded"})
		r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) { o.PreferredSite = "east" })
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east", Level: fsm.MaxLevel}}}})
		if !r.Nodes["b"].Respond(placement.Survey{})["sw"].Limited {
			t.Fatal("the standby has not released the DN's monitor")
		}
		r.Await(150*time.Second, "the move", linktest.ServedBy("b"))
	})
}

func TestLeadershipMovesToAPreferredSiteOnlyWithoutAGap(t *testing.T) {
	for name, tc := range monitorLimits {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, tc.limit, "a", "b")
				defer r.Close()
				r.Configure("standby", tc.standby)
				r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) { o.PreferredSite = "east" })
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "b", Site: "east", Level: fsm.MaxLevel}}}})
				checkMove(r, r.Nodes["a"], tc.hasRoom, "linkctl leader transfer b")
			})
		})
	}
}
