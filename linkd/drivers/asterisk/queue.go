package asterisk

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

func (p *pbxModel) callerJoins(m *ami.Message) {
	c := p.seen(m, "")
	p.JoinQueue(c, m.Get("Queue"), m.Get("Exten"), int32(m.Int("Position")), int32(m.Int("Count")))
	p.QueuedByStep(c, stepOf(m))
}

func (p *pbxModel) callerGivenUp(m *ami.Message) {
	c := p.Successor(p.known(m))
	p.ContinueQueue(c, m.Get("Queue"))
	p.GiveUpQueue(c)
}

func (p *pbxModel) callerLeaves(m *ami.Message) {
	c := p.seen(m, "")
	p.ContinueQueue(c, m.Get("Queue"))
	p.LeaveQueue(c)
	p.LeftQueueForStep(c, stepOf(m))
}

// queueReturned takes a caller's QUEUESTATUS.
func (p *pbxModel) queueReturned(c *callgraph.Channel, status string) {
	switch {
	case status == "TIMEOUT":
		p.ExplainExit(c, fsmpb.QueueExit_EXIT_TIMEOUT)
	case status == "CONTINUE" && c.IsHangingUp(): // option c also sets it after a hang-up in the agent's announcement
		p.ExplainExit(c, fsmpb.QueueExit_EXIT_ABANDONED)
	default:
		p.ExplainExit(c, fsmpb.QueueExit_EXIT_DIVERTED)
	}
}

// stepOf identifies the step of the dialplan that an event's channel is at.
func stepOf(m *ami.Message) string {
	return m.Get("Context") + "," + m.Get("Exten") + "," + m.Get("Priority")
}
