package amilink

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// Asterisk's lists hold less than its events did: no dial strings of finished dials, no early media,
// no transfer under way. A resync therefore replaces only the calls that the lists contradict. Where
// a call has no valid checkpoint, it takes what the lists lack from the state's calls.

// same reports whether the picture that was drawn from lists, o, confirms p. A loaded Asterisk sends
// Hangup well after the channel has left its lists, so a channel that is ending may be absent once.
func (p *picture) same(o *picture) bool {
	for id, c := range p.channels {
		switch d := o.channels[id]; {
		case p.mayBeUnlisted(c):
		case d == nil && !c.overdue && (c.hanging || c.abandoned || c.call == nil || c.call.ending):
			c.overdue = true
		case d == nil || !c.confirmedBy(d):
			return false
		}
	}
	for id, d := range o.channels {
		if !unlisted(d.name) && p.channels[id] == nil {
			return false
		}
	}
	return true
}

// confirmedBy accepts a connection state that the lists derive differently from the same raw state.
func (c *channel) confirmedBy(d *channel) bool {
	return c.bridge == d.bridge && c.queue == d.queue && (c.shown() == d.shown() || c.desc == d.desc && (c.held == d.held || c.double || c.resuming))
}

// unlisted reports whether a channel is one of Asterisk's helpers, such as a conference announcer,
// which may appear in lists without events or the other way round.
func unlisted(name string) bool { return endpointOf(name) == "" && !strings.HasPrefix(name, "Local/") }

// mayBeUnlisted also covers a transferer that may be recalled: it has left the lists, and its Hangup
// comes only when the transfer is settled.
func (p *picture) mayBeUnlisted(c *channel) bool {
	return unlisted(c.name) || p.calls[c.recalls] != nil
}

// shown is state, also of a channel that has left its call.
func (c *channel) shown() fsmpb.ConnectionState {
	if c.call == nil {
		return fsmpb.ConnectionState_NULL
	}
	return c.state()
}

// takeMembers takes the queues and members of a picture drawn from lists, and reports the agents
// that change. A reload adds and removes members without events.
func (p *picture) takeMembers(drawn *picture) {
	p.queues, p.members, p.contexts = drawn.queues, drawn.members, drawn.contexts
	for device := range drawn.agents {
		p.agent(device)
	}
	for _, device := range slices.Sorted(maps.Keys(p.agents)) {
		p.agents[device].members = nil
		if a := drawn.agents[device]; a != nil {
			p.agents[device].members = a.members
		}
		p.agentChanged(device)
	}
}

// holdsAs has those hold who do so in the state, if neither the lists nor an event since have said it.
func (p *picture) holdsAs(known known) {
	for _, c := range p.channels {
		if !c.unsure || c.call == nil || c.double {
			continue
		}
		for _, part := range known(c.device) {
			if part.Holds && slices.Contains(part.Tracking, c.call.name) {
				c.held = true // nobody is told what the state has
				p.update(c.call, c.device, why{})
			}
		}
	}
}

// keepHolds has those hold who do so in an earlier picture: the lists don't know it of who is in a room, or
// alone.
func (p *picture) keepHolds(old *picture) {
	for id, c := range p.channels {
		if o := old.channels[id]; o != nil && c.call != nil && !c.double {
			c.held, c.unsure = c.held || o.held, c.unsure && o.unsure
			p.update(c.call, c.device, why{})
		}
	}
}

// adopt completes the calls that came from lists with the parties that the state has for them. It
// produces no facts, because the state has these parties already.
func (p *picture) adopt(known known) {
	for _, c := range p.calls {
		if !slices.ContainsFunc(c.channels, func(x *channel) bool { return x.listed }) {
			continue
		}
		if part := c.partIn(known, func(*channel) []string { return []string{c.name} }); part != nil {
			p.silently(func() { p.adoptParties(c, part.Parties) })
			c.calling, c.called = cmp.Or(c.calling, part.Calling), cmp.Or(c.called, part.Called)
		}
	}
}

func (p *picture) adoptParties(c *call, parties []driver.Party) {
	stateOf := make(map[string]fsmpb.ConnectionState)
	for _, x := range parties {
		stateOf[x.Device] = x.State
	}
	var strays []*channel // external parties under a number that the state does not have
	for _, x := range c.channels {
		if !x.listed || x.wire() || p.dn(x.endpoint) != "" {
			continue
		}
		if _, ok := stateOf[x.distinct()]; ok {
			x.setDevice(x.distinct())
		} else if _, ok := stateOf[x.device]; !ok && (x.talks() || x.ringing) {
			strays = append(strays, x)
		}
	}
	var missing []driver.Party // parties of the state without a channel
	for _, x := range parties {
		switch {
		case c.part(x.Device) != nil || c.find(func(y *channel) bool { return y.device == x.Device }) != nil:
		case x.State == fsmpb.ConnectionState_FAIL:
			if !slices.Contains(c.left, x.Device) && len(c.talking("")) == 1 {
				c.parts = append(c.parts, &part{device: x.Device, state: x.State, kept: true})
			}
		case !slices.Contains(c.left, x.Device) && x.State != fsmpb.ConnectionState_QUEUED_STATE:
			missing = append(missing, x)
		}
	}
	switch {
	case len(missing) != 1:
	case len(strays) == 1 && p.dn(missing[0].Device) == "":
		strays[0].setDevice(missing[0].Device)
	case len(strays) == 0 && missing[0].State == fsmpb.ConnectionState_CONNECTED && p.dial[p.endpoint(missing[0].Device)] == "":
		for _, x := range c.channels {
			if x.listed && x.desc == "Up" && x.runs && p.inDialplan(x) {
				x.app = missing[0].Device
				p.update(c, x.app, why{})
			}
		}
	}
	for _, x := range c.channels {
		if x.listed && x.dialled && x.desc != "Up" && stateOf[x.device] == fsmpb.ConnectionState_ALERTING {
			x.ringing = true // early media
			p.update(c, x.device, why{})
		}
	}
}

// snapshot is all that the picture has of a device.
func (p *picture) snapshot(device string) *fsmpb.DeviceSnapshot {
	p.claim(device)
	s := &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true, AgentsKnown: true}
	for _, c := range p.calls {
		x := c.part(device)
		if x == nil {
			continue
		}
		told := &fsmpb.SnapshotCall{
			Call: c.name, Linkage: c.name, State: x.state, Detailed: true, Calling: partyOr(c.calling), Called: partyOr(c.called),
			Withheld: p.withheldIn(c),
		}
		for _, y := range c.parts {
			told.Parties = append(told.Parties, &fsmpb.SnapshotParty{Device: y.device, State: y.state, Connection: y.device})
		}
		s.Calls = append(s.Calls, told)
	}
	slices.SortFunc(s.Calls, func(a, b *fsmpb.SnapshotCall) int { return strings.Compare(a.Call, b.Call) })
	if a := p.agents[device]; a != nil {
		state, reason := a.now()
		s.Agents = []*fsmpb.Agent{{AgentId: p.agentID(device), State: state, LoggedOn: true, Reason: printable(reason)}}
	}
	return s
}

// omitUnmonitored leaves the states of unmonitored parties open. No event has reported one that entered
// its call before any monitored party did, such as a queue. Without a gap, the snapshot must not either.
func (p *picture) omitUnmonitored(s *fsmpb.DeviceSnapshot) {
	for _, c := range s.Calls {
		if slices.ContainsFunc(p.calls[c.Call].members(), func(x *channel) bool { return x.listed }) {
			continue // the lists have corrected it
		}
		for _, x := range c.Parties {
			if x.Device != s.Device && !p.wanted(x.Device) {
				x.State = fsmpb.ConnectionState_STATE_UNKNOWN
			}
		}
	}
}
