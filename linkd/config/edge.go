package config

import "github.com/holdline/holdline/linkd/clients"

// IsEdge reports whether the node has role = "edge".
func (c *Config) IsEdge() bool { return c.Node.Role == "edge" }

// IsWitness reports whether the node has role = "witness".
func (c *Config) IsWitness() bool { return c.Node.Role == "witness" }

// checkEdge rejects the settings that contradict the role.
func (d *decoder) checkEdge(c *Config) {
	id := c.Node.ID
	for i := range c.Cluster.Peers {
		if p := &c.Cluster.Peers[i]; p.ID == id {
			d.errorf(d.at[p], "node %q is an edge, but peer blocks may list only voters: remove peer %q from every file, and set raft_advertise = %q", id, id, p.Address)
			return
		}
	}
	if c.Node.RaftAdvertise == "" {
		d.errorf(d.at[&c.Node.Role], "edge %q has no address for the voters to dial: set raft_advertise", id)
	}
	for i := range c.Switches {
		if s := &c.Switches[i]; s.Island == id {
			d.errorf(d.at[&s.Island], "switch %q: island names %q, which is an edge and holds no links: name a voter", s.Name, id)
		}
	}
}

// checkUnusedOnEdge warns of settings that only a leader uses.
func (d *decoder) checkUnusedOnEdge(c *Config) {
	if !c.IsEdge() {
		return
	}
	for _, l := range c.Listeners {
		if l.Serve == clients.ServeLeader {
			d.warnf(place{}, "csta_listener %q always reports disabled, because it has serve = \"leader\" and an edge never leads: remove serve", l.Name)
		}
	}
	for _, w := range c.Webhooks {
		d.warnf(place{}, "webhook %q is ignored on an edge, because the leader sends webhooks: put it into every voter's file", w.Name)
	}
}
