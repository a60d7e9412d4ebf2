package operator

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// agentLog works out which agent answered each call while the feed is replayed. Call records
// do not name agents, and an agent's logon may be older than the feed.
type agentLog map[station]*agentAt

type station struct{ sw, device string }

type agentAt struct {
	known   bool   // an agent record of the station has been read
	agent   string // logged on, if known
	waiting []*endedCall
}

func (l agentLog) at(sw, device string) *agentAt {
	k := station{sw, device}
	if l[k] == nil {
		l[k] = new(agentAt)
	}
	return l[k]
}

// answered notes that a device answered a call. The first agent to answer counts.
func (l agentLog) answered(c *endedCall, device string) {
	if a := l.at(c.Switch, device); !a.known {
		a.waiting = append(a.waiting, c)
	} else if c.Agent == "" {
		c.Agent = a.agent
	}
}

// changed takes in an agent record. Unless a station's first one is a logon, its agent was
// logged on during the station's earlier calls too.
func (l agentLog) changed(sw string, c *fsmpb.AgentChange) {
	a := l.at(sw, c.Device)
	if c.Type != fsmpb.EventType_AGENT_LOGGED_ON {
		a.settle(c.AgentId)
	}
	a.known, a.waiting = true, nil
	if c.Type == fsmpb.EventType_AGENT_LOGGED_OFF {
		a.agent = ""
	} else if c.AgentId != "" {
		a.agent = c.AgentId
	}
}

// finish settles the stations without any agent record: their agents have not changed.
func (l agentLog) finish(v *fsm.State) {
	for k, a := range l {
		d, _ := v.Device(k.sw, k.device)
		for _, on := range d.GetAgents() {
			if on.LoggedOn {
				a.settle(on.AgentId)
			}
		}
	}
}

func (a *agentAt) settle(agent string) {
	for _, c := range a.waiting {
		if c.Agent == "" {
			c.Agent = agent
		}
	}
}
