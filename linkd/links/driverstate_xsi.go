package links

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
)

// The replicated state that BroadWorks' snapshots do not show, for xsilink.Replicated.

// Call returns the live call that has a tracking ID.
func (s driverState) Call(tracking string) (p driver.Part, ok bool) {
	var c *fsm.Call
	for x := range s.view().Calls() {
		if x.Switch == s.sw && (x.Linkage == tracking || slices.Contains(x.Joined, tracking)) {
			c = x
		}
	}
	if c == nil {
		return p, false
	}
	p = driver.Part{Tracking: append([]string{c.Linkage}, c.Joined...), Calling: c.Calling.GetId(), Called: c.Called.GetId()}
	for _, x := range c.Connections {
		p.Parties = append(p.Parties, driver.Party{Device: x.Device, State: x.State})
	}
	return p, true
}

// Guests returns the IDs of the agents that are logged on at other DNs than their own, by DN.
func (s driverState) Guests() map[string]string {
	guests := make(map[string]string)
	for d := range s.view().Devices(s.sw) {
		for _, a := range d.Agents {
			if a.AgentId != "" && a.AgentId != d.Id && !a.Reported {
				guests[d.Id] = a.AgentId
			}
		}
	}
	return guests
}
