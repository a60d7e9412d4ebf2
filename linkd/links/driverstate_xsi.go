package links

import (
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// The replicated state that BroadWorks' snapshots do not show, for broadworks.Replicated.

// CallByID returns the live call that has a tracking ID.
func (s driverState) CallByID(tracking string) (p driver.Call, ok bool) {
	c, ok := s.view().CallByLinkage(s.sw, tracking)
	if !ok {
		return p, false
	}
	p = driver.Call{Tracking: append([]string{c.Linkage}, c.Joined...), Calling: c.Calling.GetId(), Called: c.Called.GetId()}
	for _, x := range c.Connections {
		p.Connections = append(p.Connections, driver.Connection{Device: x.Device, State: x.State})
	}
	return p, true
}

// Offered reports whether the call of a routing dialogue rings at an agent.
func (s driverState) Offered(switchRoute string) bool {
	for r := range s.view().Routes() {
		if r.Switch == s.sw && r.SwitchRoute == switchRoute {
			return r.Offered
		}
	}
	return false
}

// GuestAgents returns the IDs of the agents that are logged on at other DNs than their own, by DN.
func (s driverState) GuestAgents() map[string]string {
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
