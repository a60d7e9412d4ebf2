package links

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
)

// The replicated state that BroadWorks' snapshots do not show, for xsilink.Replicated.

// Call returns the live call that has a tracking ID.
func (s driverState) Call(tracking string) (p driver.Part, ok bool) {
	c, ok := s.view().CallByLinkage(s.sw, tracking)
	if !ok {
		return p, false
	}
	p = driver.Part{Tracking: append([]string{c.Linkage}, c.Joined...), Calling: c.Calling.GetId(), Called: c.Called.GetId()}
	for _, x := range c.Connections {
		p.Parties = append(p.Parties, driver.Party{Device: x.Device, State: x.State})
	}
	return p, true
}

// KeepsOffers reports whether routing dialogues store that their calls ring at agents.
func (s driverState) KeepsOffers() bool { return s.view().Level() >= fsm.LevelOfferedCalls }

// Offered reports whether the call of a routing dialogue rings at an agent.
func (s driverState) Offered(switchRoute string) bool {
	for r := range s.view().Routes() {
		if r.Switch == s.sw && r.SwitchRoute == switchRoute {
			return r.Offered
		}
	}
	return false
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
