package callgraph

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

var queueMember = Member{MemberKey: MemberKey{"7000", "1002"}}

// readyAgent returns a graph without calls, in which 1002 is a queue's member.
func readyAgent(at time.Time) *Graph {
	directory := phones()
	directory.Wanted = func(string) bool { return true }
	g := New(directory)
	g.Emit = func(*fsmpb.Fact) {}
	g.Apply(at, func() { g.PutMember("1002", queueMember) })
	return g
}

// answerQueueCall returns the agent's channel.
func answerQueueCall(g *Graph) (agent *Channel) {
	g.Apply(g.Now, func() {
		caller := g.See(Sighting{ID: "a", Name: "1001", Number: "1001", Phase: PhaseUp})
		g.Create(caller, "default", "7000", true)
		agent = g.See(Sighting{ID: "b", Name: "1002", Number: "1002", Phase: PhaseRinging})
		g.Create(agent, "default", "", false)
		g.BeginDial(caller, agent, "1002")
		agent.Phase = PhaseUp
		g.EndDial(caller, agent, DialResult{Answered: true})
		g.ConnectAgent("1002", agent)
	})
	return agent
}

func TestNewConnectionAwaitsNoWrapUpThatCannotCome(t *testing.T) {
	// Each history ends the call of the old connection's graph, and returns the checkpoint that the new one takes.
	histories := map[string]func(old, listed *Graph) *Graph{
		"the PBX restarts after linger": func(old, listed *Graph) *Graph {
			answerQueueCall(old)
			known, _ := Restore(old.Notes(), old.Directory)
			known.AwaitRecovery(listed, time.Minute, func(string) []driver.Call { return nil })
			return known
		},
		"the agent logs off during its call": func(old, _ *Graph) *Graph {
			agent := answerQueueCall(old)
			old.Apply(old.Now, func() {
				old.RemoveMember("1002", queueMember.MemberKey)
				old.Hangup(agent, 0)
			})
			known, _ := Restore(old.Notes(), old.Directory)
			return known
		},
	}
	for name, history := range histories {
		const want = fsmpb.AgentState_AGENT_READY
		old := readyAgent(time.Unix(100, 0))
		listed := readyAgent(time.Unix(103, 0))
		listed.TakeCheckpoint(history(old, listed), false)
		listed.Apply(time.Unix(104, 0), func() {})
		if got, _ := listed.Agents["1002"].State(); got != want {
			t.Errorf("%s: a second after the reconnection the agent is %v, want %v", name, got, want)
		}
	}
}
