package freeswitch

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// Advice implements driver.Capabilities.Advice.
func (c *Conn) Advice() []driver.Advice {
	found := c.missingDNs.Advice(c.o)
	if !c.noCallCenter.Load() {
		return found
	}
	return append(found, driver.Advice{
		Name: finding.ModuleMissing.Name, Text: "reports no queues or agents, because FreeSWITCH has not loaded mod_callcenter",
		Remedy: `add mod_callcenter to modules.conf.xml, and run fs_cli -x "load mod_callcenter"`,
	})
}

// surveyDNs looks for missing DNs until the connection ends. A standby leaves that to the active link.
func (c *Conn) surveyDNs() {
	var names softswitch.DeviceNames
	for c.Sleep(softswitch.SurveyPause(len(names.Agents) + len(names.Others))) {
		c.WithEventLock(func() {
			if c.Sink != nil {
				names = c.Model.deviceNames()
			}
		})
		c.missingDNs.Set(c.o, names)
	}
}

// deviceNames returns the tenant's queues, and its numeric users that are registered or have an agent.
func (p *pbxModel) deviceNames() softswitch.DeviceNames {
	names := softswitch.DeviceNames{Others: slices.Clone(p.ownQueues)}
	for user := range p.registrations {
		if p.registrations.has(user) && callgraph.IsNumber(user) {
			names.Others = append(names.Others, user)
		}
	}
	isDN := func(name string) bool { return p.DN(name) != "" }
	for _, a := range p.agents {
		switch {
		case !a.hasUser, !callgraph.IsNumber(a.user):
		case slices.ContainsFunc(a.memberships(), isDN) && !isDN(a.user):
			names.Agents = append(names.Agents, a.user)
		default:
			names.Others = append(names.Others, a.user)
		}
	}
	return names
}
