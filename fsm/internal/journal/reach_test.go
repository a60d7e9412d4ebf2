package journal_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// view reports a server's view of A, such as "NotReady away UNREACHABLE": the agent's event, whether its
// phone is registered "here", and the reach of its queue.
func (r twoServers) view(server, text string) {
	words := strings.Fields(text + " BY_PHONE")
	service := &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: "A"}
	if words[1] == "here" {
		service.Type = fsmpb.EventType_BACK_IN_SERVICE
	}
	agent := &fsmpb.AgentEvent{Type: fsmtest.EventType(r, "Agent"+words[0]), Device: "A", AgentId: "A", Queues: new(fsmpb.Memberships)}
	if words[0] != "LoggedOff" {
		reach := fsmpb.Membership_Reach(fsmpb.Membership_Reach_value[words[2]])
		agent.Queues.Items = []*fsmpb.Membership{{Queue: "Q", Paused: words[0] == "NotReady", Reach: reach}}
	}
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Feature{Feature: service}})
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Agent{Agent: agent}})
}

// agentSummary returns the state that CSTA clients have for A's agent, and its marks.
func (r twoServers) agentSummary() string {
	d := r.station()
	if len(d.Agents) == 0 {
		return "none"
	}
	summary := strings.TrimPrefix(d.Agents[0].State.String(), "AGENT_")
	if d.JournalAgents[0].Unavailable {
		summary += " unavailable"
	}
	if d.PauseDiffersMs != 0 {
		summary += " differs"
	}
	return summary
}

func TestAgentFollowsTheServersThatCanCallIt(t *testing.T) {
	for name, c := range map[string]struct{ first, second, want string }{
		"pause at the phone's server":  {"NotReady here", "Ready away", "NOT_READY"},
		"the same with a hint":         {"NotReady here REACHABLE", "Ready away UNREACHABLE", "NOT_READY"},
		"pause at its former server":   {"NotReady away", "Ready here", "READY"},
		"wrap-up at its former server": {"WorkingAfterCall away", "Ready here", "READY"},
		"call at its former server":    {"Busy away", "Ready here", "BUSY"},
		"called over the trunk":        {"NotReady here", "Ready away REACHABLE", "READY differs"},
		"registered at both":           {"NotReady here", "Ready here", "READY differs"},
		"paused and unregistered":      {"NotReady away", "Ready away", "NOT_READY unavailable"},
		"unregistered":                 {"Ready away", "Ready away", "READY unavailable"},
		"logoff at the phone's server": {"LoggedOff here", "Ready away", "none"},
		"member on one of its servers": {"LoggedOff here", "Ready here UNREACHABLE", "READY unavailable"},
	} {
		for _, views := range [][2]string{{c.first, c.second}, {c.second, c.first}} {
			r := newTwoServers(t)
			r.view("one", views[0])
			r.view("two", views[1])
			if got := r.agentSummary(); got != c.want {
				t.Errorf("%s: %q give %q, want %q", name, views, got, c.want)
			}
		}
	}
}

func TestPauseAtThePhonesServerCountsFromTheUpgradeOn(t *testing.T) {
	r := newTwoServers(t)
	r.Raise(state.LevelAgentReach - 1)
	r.view("one", "NotReady here")
	r.view("two", "Ready away")
	before := r.agentSummary()
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: state.LevelAgentReach}}}})
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelAgentReach}}})
	if after := r.agentSummary(); before != "READY differs" || after != "NOT_READY" {
		t.Errorf("the agent is %q before the upgrade, and %q after it", before, after)
	}
}
