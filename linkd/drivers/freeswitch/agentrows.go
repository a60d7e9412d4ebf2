package freeswitch

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/esl"
)

// Separate servers can share mod_callcenter's database, and only the one that changes an agent's row sends an
// event. So each node reads that row from the other servers. With separate databases it finds no change.

const (
	// rowsPause separates two readings of rows, so that a busy server's changes are batched.
	rowsPause = 50 * time.Millisecond
	// peersEvery is how often a connection looks for servers that have come or gone.
	peersEvery = time.Second
)

// outdatedRows are the names of the agents that another server has changed.
type outdatedRows struct {
	added chan struct{} // it has one slot

	mu    sync.Mutex
	names map[string]bool
}

func (r *outdatedRows) add(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names == nil {
		r.names = make(map[string]bool)
	}
	r.names[name] = true
	select {
	case r.added <- struct{}{}:
	default:
	}
}

func (r *outdatedRows) take() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	names := slices.Sorted(maps.Keys(r.names))
	r.names = nil
	return names
}

// agentPeers returns the connections whose changes of agents this one follows.
func (c *Conn) agentPeers() []*Conn {
	return c.peers.others(c)
}

// announceAgentChange passes on the agent of one of the tenant's events, if its row has changed.
func (c *Conn) announceAgentChange(e esl.Event) {
	switch e["CC-Action"] {
	case "agent-status-change", "agent-state-change", "agent-contact-change":
		for _, peer := range c.agentPeers() {
			peer.rows.add(e["CC-Agent"])
		}
	}
}

// followPeers reads the outdated rows until the connection ends. It reads all rows when a peer comes or goes:
// events may be missing then, and a starting server resets every agent's state without any.
func (c *Conn) followPeers() {
	tick := time.NewTicker(peersEvery)
	defer tick.Stop()
	var known []*Conn
	for {
		select {
		case <-c.rows.added:
			c.readRows(c.rows.take())
			c.Sleep(rowsPause)
		case <-tick.C:
			if present := c.agentPeers(); !slices.Equal(present, known) {
				known = present
				c.WithEventLock(c.LookAtMembers)
			}
		case <-c.Done():
			return
		}
	}
}

// revision identifies the model's knowledge of an agent. Each event or list about the agent changes it.
type revision struct {
	agent                   *agent // nil: the model lacks it
	user                    string
	statusEvent, stateEvent int64
}

func (p *pbxModel) revisionOf(name string) revision {
	a := p.agents[name]
	if a == nil {
		return revision{}
	}
	return revision{a, a.user, a.statusEvent, a.stateEvent}
}

// readRows brings agents up to date behind a barrier. A row has no order with the events and lists that
// overlap its reading, so it is then read again.
func (c *Conn) readRows(names []string) {
	var commands []esl.Command
	var before []revision
	c.WithEventLock(func() {
		for _, name := range names {
			commands = append(commands, esl.API("callcenter_config agent list %s", esl.Name(name)))
			before = append(before, c.Model.revisionOf(name))
		}
	})
	results, err := c.server.client.Do(c.Context(), commands...)
	if err != nil {
		return // the connection has ended
	}
	taken := make(chan struct{})
	socket{c}.barrier(false, func(err error) {
		defer close(taken)
		if err != nil {
			return
		}
		for i, name := range names {
			if c.IsReading() || c.Model.revisionOf(name) != before[i] {
				c.rows.add(name)
			} else {
				c.takeRow(name, esl.Table(results[i].Text))
			}
		}
	})
	<-taken
}

// takeRow takes the list of one agent, which is empty if the server does not have it.
func (c *Conn) takeRow(name string, list []esl.Row) {
	old := c.Model.agents[name]
	switch {
	case old == nil && len(list) == 0:
	case old == nil || len(list) == 0:
		c.LookAtMembers()
	default:
		a := agentOf(list[0])
		a.user, a.queues, a.isObstructed = old.user, old.queues, old.isObstructed
		a.statusEvent, a.stateEvent = old.statusEvent, old.stateEvent
		c.ChangeAgents(func() { c.Model.setContact(a, list[0]["contact"]) })
		if old.status == loggedOut && len(old.queues) == 0 { // its tiers may have been added since
			c.LookAtMembers()
		}
	}
}
