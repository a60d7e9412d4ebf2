package ciscoserver

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

func TestAgentIsLoggedOutWithTheLastGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := follower(t, cl, clients.Options{})
		agent := func(typ fsmpb.EventType, group string) {
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: "1000", Device: "1000", AgentId: "41000", Group: group}}})
			synctest.Wait()
		}
		n.dial(20).open(all)
		for _, group := range []string{"7000", "7001"} {
			agent(fsmpb.EventType_AGENT_LOGGED_ON, group)
			agent(fsmpb.EventType_AGENT_READY_EVENT, group)
		}
		b := n.dial(20)
		b.openReq(all, func(r *ged188.OpenReq) { r.AgentStateMask = ged188.AgentStates }, ged188.Text(ged188.TagClientSignature, "wallboard"))
		synctest.Wait()
		b.expect("OPEN_CONF 1", "SYSTEM 3 5000 peripheral online", "AGENT_STATE 3 41000")
		agent(fsmpb.EventType_AGENT_LOGGED_OFF, "7000")
		b.expect("AGENT_STATE 3 41000")
		agent(fsmpb.EventType_AGENT_LOGGED_OFF, "7001")
		b.expect("AGENT_STATE 1 41000")
	})
}
