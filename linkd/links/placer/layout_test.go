package placer

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placement"
)

// stateOnly is a Local of which only View is used.
type stateOnly struct {
	Local
	state *fsm.State
}

func (l stateOnly) View() *fsm.State { return l.state }

// The active link is lost with the node that tunnels it, so the standbys must also survive that.
func TestPlanningKnowsTheTunnelOfTheActiveLink(t *testing.T) {
	log := grouptest.New(clock.Monotonic())
	member := log.Join(func(err error) { t.Error(err) })
	for _, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw"}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "sw"}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw"}}}},
		{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "l1", Node: "a", Term: 1}}},
	} {
		if r := log.Put(c)[0]; r.Err != nil {
			t.Fatalf("%v: %v", c, r.Err)
		}
	}
	leading := &term{number: 1, o: &Options{NodeID: "a", Local: stateOnly{state: member.Replica.View()}}}
	layout := leading.layoutToPlan(&placement.Cluster{}, Links{"l1": {Via: "b"}})
	want := survival.Connection{Node: "a", Link: "l1", Via: "b"}
	if len(layout.Switches) != 1 || layout.Switches[0].Active != want {
		t.Errorf("the switches are %+v, want one with the active link %+v", layout.Switches, want)
	}
}
