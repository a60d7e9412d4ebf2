package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestAgentIsAvailableIfAQueueReachesIt(t *testing.T) {
	in := func(queue string, reach fsmpb.Membership_Reach) *fsmpb.Membership {
		return &fsmpb.Membership{Queue: queue, Reach: reach}
	}
	atHome, atDesk, nowhere := in("Q", fsmpb.Membership_REACHABLE), in("R", fsmpb.Membership_BY_PHONE), in("Q", fsmpb.Membership_UNREACHABLE)
	pausedAtHome := &fsmpb.Membership{Queue: "Q", Reach: fsmpb.Membership_REACHABLE, Paused: true}
	const on, off = fsmpb.EventType_BACK_IN_SERVICE, fsmpb.EventType_OUT_OF_SERVICE
	for _, test := range []struct {
		phone  fsmpb.EventType
		queues []*fsmpb.Membership
		ready  bool
	}{
		{off, []*fsmpb.Membership{atHome, atDesk}, true},
		{off, []*fsmpb.Membership{atHome, nowhere}, true},
		{off, []*fsmpb.Membership{pausedAtHome, atDesk}, false},
		{on, []*fsmpb.Membership{nowhere}, false},
		{on, []*fsmpb.Membership{nowhere, atDesk}, true},
	} {
		r := subscribed(t)
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: test.phone, Device: "A"}}})
		ready := &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "A", Queues: &fsmpb.Memberships{Items: test.queues}}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: ready}})
		d, _ := r.M.View().Device("pbx", "A")
		if a := d.JournalAgents[0]; (a.State == fsmpb.AgentState_AGENT_READY) != test.ready || a.Unavailable == test.ready {
			t.Errorf("after %v, the agent in %v is %v", test.phone, test.queues, a)
		}
	}
}
