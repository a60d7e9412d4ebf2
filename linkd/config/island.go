package config

import (
	"fmt"
	"slices"
)

// checkIsland rejects BroadWorks, whose events are acknowledged by their numbers in one log.
func (d *decoder) checkIsland(s *Switch) {
	if s.Island != "" && s.Protocol == "broadworks" {
		d.errorf(d.at[&s.Island], "switch %q has protocol = %q: island is for CSTA, Asterisk and FreeSWITCH", s.Name, s.Protocol)
	}
}

// checkIslandsExist only warns, because the node may have joined without being a peer in this file.
func (d *decoder) checkIslandsExist(c *Config) {
	for _, s := range c.Switches {
		if s.Island != "" && s.Island != c.Node.ID && !slices.ContainsFunc(c.Cluster.Peers, func(p Peer) bool { return p.ID == s.Island }) {
			d.warnf(place{}, "switch %q: island names %q, which is not a peer: the switch is not served unless that node joins", s.Name, s.Island)
		}
	}
}

// Prices says what the file costs though it is right, for whoever checks it.
func (c *Config) Prices() (lines []string) {
	for _, s := range c.Switches {
		if s.Island != "" {
			lines = append(lines, fmt.Sprintf("switch %q is reached only through node %s (island): while that node is down, the switch is not served until linkd restarts there or you remove island with linkctl apply", s.Name, s.Island))
		}
	}
	return lines
}
