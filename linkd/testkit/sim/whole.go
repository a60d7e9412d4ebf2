package sim

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
)

// The cluster is whole when it has repaired all that an episode has broken. Only then is the episode judged.

// incomplete says what the cluster still lacks; empty: nothing.
func (w *world) incomplete() string {
	for _, m := range w.machines {
		if m.disk.finishesSlowWrite() {
			return m.id + " has a slow write in progress"
		}
	}
	leader := w.leader()
	if leader == nil {
		return "there is no leader"
	}
	for _, m := range w.machines {
		n := m.running()
		switch {
		case n == nil || !n.Role().Live() || n.Role().Leader() != leader.id:
			return m.id + " does not follow the leader"
		case !slices.ContainsFunc(n.Configuration().Servers, func(s raft.Server) bool { return string(s.ID) == m.id && s.Suffrage == raft.Voter }):
			return m.id + " has no vote"
		case m.rejoins.Load():
			return m.id + " is still to rejoin"
		case n.Drained(m.id) != (m == w.witness()):
			// A drain whose outcome was unknown can be committed after its undo, and a witness can join again.
			m.setDrained(context.Background(), m == w.witness())
			return m.id + " is drained, or is a witness and is not"
		case m == leader && m == w.witness():
			return "the witness leads"
		}
	}
	for _, c := range w.clients {
		if !hasMonitors(c.TServer) {
			return c.Name() + " lacks monitors"
		}
	}
	for _, a := range w.attached {
		if why := a.lacks(); why != "" {
			return why
		}
	}
	if w.control.isRecovering() {
		return "the control node has not resynced"
	}
	for _, d := range w.domains {
		if why := d.unserved(leader); why != "" {
			return d.name + ": " + why
		}
	}
	return ""
}

// hasMonitors reports whether a client has all its monitors, without waiting for them.
func hasMonitors(client *tserver.TServer) bool {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	return client.WaitReady(now) == nil
}

// unserved says what the switch or the client still lacks; empty: nothing.
func (d *domain) unserved(leader *machine) string {
	n := leader.running()
	if n == nil {
		return "there is no leader"
	}
	sw, _ := n.Replica().View().Switch(d.name)
	active, _ := n.Replica().View().Link(sw.GetLink())
	island, _ := n.Replica().View().Node("n1")
	unreported := func(device string) bool {
		state, _ := n.Replica().View().Device(d.name, d.dn(device))
		return state == nil || !n.Replica().View().Reported(state)
	}
	monitoring := 1
	if d.o.hot() && !d.o.Island {
		monitoring = d.protocol.hotLinks(d.o.Nodes, d.o.links()) - d.o.witnesses()
	}
	switch {
	case d.o.Island && island.GetCutOff():
		return "the island has not healed"
	case !sw.GetLinkUp() || sw.Status != "normal" || active.GetTerm() != n.Raft().CurrentTerm():
		return "the switch has no active link with the status normal"
	case slices.ContainsFunc(d.monitored, unreported):
		return "the active link lacks monitors"
	case !hasMonitors(d.client):
		return "the client lacks monitors"
	case len(d.protocol.standbys(d)) < monitoring*d.o.servers():
		return "a standby lacks monitors"
	case d.lag > 0 && monitoring > 1 && len(d.coveringVoters()) < d.o.Nodes-d.o.witnesses():
		return "a standby has not anchored its late monitors"
	case d.o.Island && d.o.hot() && !d.o.limited() && len(d.coveringLinks()) < d.o.links():
		return "the island's node has no standby on the other link"
	case d.o.has(Servers) && !readsAllServers(sw):
		return "a server is not read, or not resynced"
	case d.recovery.isPending():
		return "calls wait for sofia recover"
	}
	return ""
}
