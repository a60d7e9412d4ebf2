package amilink

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// How calls become one, and one call two. Asterisk moves channels between bridges first and says
// afterwards whether that was a transfer; so what a meeting of two calls means waits for a moment.

// meetingWait is how long AttendedTransfer may take behind the bridges' events: it took
// microseconds.
const meetingWait = 250 * time.Millisecond

func (p *picture) bridgeEnter(m *ami.Message) {
	c := p.seen(m, "")
	if c == nil {
		return
	}
	if m.Get("BridgeType") == agentHold {
		p.agentWaits(c)
	}
	if holds(m) {
		return
	}
	if c.call == nil { // it was transferred away, and yet it goes on
		p.enter(c, p.newCall(c.id))
	}
	p.leaveRoutePoint(c, partyOr(""))
	p.enterBridge(c, m.Get("BridgeUniqueid"))
	c.room = isRoom(m)
	if m.Get("SwapUniqueid") != "" || p.merging[c.bridge] > 0 {
		p.later(meetingWait, timer{kind: meetTimer, subject: c.id})
		return
	}
	p.meet(c)
}

func (p *picture) bridgeLeave(m *ami.Message) {
	c := p.channels[m.Get("Uniqueid")]
	if c == nil {
		return
	}
	if c.call != nil && holds(m) {
		c.call.parked = "" // it was taken back, or nobody did that in time
	}
	if c.bridge != "" && c.bridge != m.Get("BridgeUniqueid") {
		return // a transfer has already moved it on
	}
	c.leftFirst = len(p.bridges[c.bridge]) == 2
	bridge, room := c.bridge, c.room
	if p.leaveBridge(c); room {
		p.roomLeft(bridge)
	}
}

// holds tells whether a bridge is one for those who are parked or wait: they don't hear each other.
func holds(bridge *ami.Message) bool { return bridge.Get("BridgeTechnology") == "holding_bridge" }

// agentHold is the type of the bridge in which agents of AgentLogin wait for calls.
const agentHold = "agent_hold"

func (p *picture) bridgeMerge(m *ami.Message) {
	p.later(meetingWait, timer{kind: mergeTimer, subject: strings.Clone(m.Get("ToBridgeUniqueid"))})
}

// meet makes one call of those whom a channel meets in its bridge.
func (p *picture) meet(c *channel) {
	if c.call == nil || c.bridge == "" {
		return
	}
	if !p.waits(c) {
		for _, x := range p.bridges[c.bridge] {
			p.leaveDialplan(x, nil)
		}
	}
	if first := p.held(c); first != nil && slices.ContainsFunc(p.bridges[c.bridge], func(x *channel) bool { return x.call == first }) {
		p.comeBack(c, first)
	} else if p.leavesOthers(c) {
		p.depart(c, p.newCall(c.bridge))
	}
	p.makeRoom(c)
	for _, x := range slices.Clone(p.bridges[c.bridge]) {
		if x != c && x.call != nil {
			p.join(c, x)
		}
	}
	if !c.caller && !c.answered {
		p.answers(c)
	}
	p.refresh(c.call, why{})
	p.wakeHosts(c.call)
}

// join makes one call of those of two channels that belong together.
func (p *picture) join(c, with *channel) {
	from, into := c.call, with.call
	switch {
	case from == into || from == nil || into == nil:
	case len(into.parts) == 0:
		p.absorb(from, into)
	case len(from.parts) == 0:
		p.absorb(into, from)
	case c.wire():
		p.absorb(into, from)
	case len(into.talking(c.device)) > 1 && len(from.parts) == 1:
		p.confer(into, from, cmp.Or(p.watched(into, c.device), into.talking(c.device)[0]))
	default: // c comes alone; whoever was with it says so for themselves
		if c.room && len(from.parts) == 1 && !p.asReleased() {
			into.inherit(from)
		}
		p.move(c, into, "")
	}
}

// move takes a channel from its call into another one.
func (p *picture) move(c *channel, into *call, cause string) {
	p.take(c, into, cause)
	if c.collides(into) {
		c.device = c.distinct()
	}
	c.caller, c.answered = false, true
	p.update(into, c.device, why{cause: cause})
}

// take puts a channel into another call, and tells that it left the one that it was in.
func (p *picture) take(c *channel, into *call, cause string) {
	p.leaveDialplan(c, nil)
	from := c.call
	p.enter(c, into)
	p.update(from, c.device, why{cause: cause})
}

// depart gives a channel a call of its own that goes on without those who were in it. If it holds
// them, it is in both, as a phone with two calls is.
func (p *picture) depart(c *channel, to *call) {
	from := c.call
	if x := from.part(c.device); x != nil && c.held {
		x.kept, c.double, c.held, c.swapped = true, true, false, false
	}
	c.caller, c.exten = true, ""
	p.take(c, to, "")
}

// held is the call that a channel holds while it is in another one; nil: there is none.
func (p *picture) held(c *channel) *call {
	if c.double {
		for _, o := range p.calls {
			if x := o.part(c.device); o != c.call && x != nil && x.kept && x.state == fsmpb.ConnectionState_HOLD {
				return o
			}
		}
	}
	return nil
}

// comeBack takes a held call back. The other call ends for the channel, unless it holds that one now.
func (p *picture) comeBack(c *channel, first *call) {
	first.part(c.device).kept, c.double = false, false
	if x := c.call.part(c.device); x != nil && c.held {
		x.kept, c.double, c.held = true, true, false
	}
	c.swapped, c.resuming = c.double && !c.swapped, true
	p.take(c, first, "")
	p.update(first, c.device, why{})
}

// takeOver is for who takes a call that rings elsewhere, or is parked.
func (p *picture) takeOver(m *ami.Message, who, whose, cause string) {
	c, of := p.seen(m, who), p.seen(m, whose)
	if c == nil || of == nil || c.call == nil || of.call == nil || c.call == of.call {
		return
	}
	p.take(c, of.call, cause)
	c.caller, c.answered, c.dialler = false, false, of.dialler
}

func (p *picture) parked(m *ami.Message) {
	if c := p.seen(m, "Parkee"); c != nil && c.call != nil {
		c.call.parked = strings.Clone(m.Get("ParkingSpace"))
	}
}

func (p *picture) blindTransfer(m *ami.Message) {
	c := p.seen(m, "Transferer")
	if c == nil || c.call == nil || m.Get("Result") != "Success" {
		return
	}
	call, to := c.call, strings.Clone(m.Get("Extension"))
	p.restate(call)
	p.leave(call, c.device)
	p.tellCall(call, fsmpb.EventType_TRANSFERRED, c.device, why{cause: "singleStepTransfer", more: func(e *fsmpb.CallEvent) {
		e.Other, e.Connections = party(to), call.items(nil)
	}})
	call.called = to
}

func (p *picture) attendedTransfer(m *ami.Message) {
	one, two := p.seen(m, "OrigTransferer"), p.seen(m, "SecondTransferer")
	if one == nil || two == nil || m.Get("Result") != "Success" {
		return
	}
	first, second, device := one.call, two.call, two.device
	if one == two { // it consulted with the channel that has the first call
		first = p.held(one)
	}
	if first == nil || second == nil || first == second {
		return
	}
	if x := first.part(device); x != nil && m.Get("DestType") == "Threeway" {
		x.kept = false
	}
	if one == two && one.swapped && !p.asReleased() { // the original call keeps its ID and its data
		first, second = second, first
	}
	if one == two {
		one.double, one.swapped = false, false
	}
	if m.Get("DestType") == "Threeway" {
		p.confer(first, second, device)
		return
	}
	if to := p.channels[m.Get("TransfereeUniqueid")]; to != nil && m.Get("DestType") == "App" {
		p.succeed(to, two)
	}
	if one == two && len(second.talking(device)) == 0 {
		one.recalls = first.name
	}
	p.restate(first, second)
	p.leave(first, device)
	p.leave(second, device)
	far := ""
	if len(second.parts) > 0 {
		far = second.parts[0].device
	}
	old := &fsmpb.SwitchConn{Call: second.name, Device: device}
	items := p.merge(first, second)
	p.tellCall(first, fsmpb.EventType_TRANSFERRED, device, why{cause: "transfer", more: func(e *fsmpb.CallEvent) {
		e.Other, e.SecondaryOld, e.Connections = partyOr(far), old, items
	}})
}

// succeed gives a transferee the place of the transferer's channel in its application.
func (p *picture) succeed(transferee, c *channel) {
	for _, x := range c.call.members() {
		if x.dialler == c {
			x.dialler = transferee
		}
	}
	transferee.queue, transferee.app, transferee.visit, transferee.taken = c.queue, c.app, c.visit, false
	c.queue, c.app, c.visit, c.successor = "", "", nil, transferee
	if bridge := c.bridge; bridge != "" { // the consultation was answered during the transfer
		p.leaveBridge(c)
		p.enterBridge(transferee, bridge)
	}
}

// confer makes one call of two, in which all go on.
func (p *picture) confer(first, second *call, device string) {
	p.restate(first, second)
	joins := ""
	for _, x := range second.parts {
		if x.device != device {
			joins = x.device
		}
	}
	old := &fsmpb.SwitchConn{Call: second.name, Device: device}
	items := p.merge(first, second)
	p.tellCall(first, fsmpb.EventType_CONFERENCED, device, why{cause: "conference", more: func(e *fsmpb.CallEvent) {
		e.Other, e.SecondaryOld, e.Connections = partyOr(joins), old, items
	}})
}

// merge makes one call of two, and lists who is in it and where they were before. An event that
// follows says so.
func (p *picture) merge(first, second *call) []*fsmpb.ListItem {
	was := make(map[string]*fsmpb.SwitchConn)
	for _, x := range second.parts {
		was[x.device] = &fsmpb.SwitchConn{Call: second.name, Device: x.device}
	}
	for _, x := range second.channels {
		if x.talks() && x.collides(first) {
			was[x.distinct()] = was[x.device]
			x.setDevice(x.distinct())
		}
	}
	for _, x := range first.parts {
		delete(was, x.device)
	}
	parts := second.parts
	p.absorb(first, second)
	for _, x := range parts {
		if first.part(x.device) == nil {
			first.parts = append(first.parts, x)
		}
	}
	for _, x := range first.parts {
		x.state = first.state(x.device)
	}
	first.parts = slices.DeleteFunc(first.parts, func(x *part) bool { return x.state == fsmpb.ConnectionState_NULL })
	return first.items(was)
}

// items lists the parts of a call. was has the earlier connections of those that came from another call.
func (c *call) items(was map[string]*fsmpb.SwitchConn) (list []*fsmpb.ListItem) {
	for _, x := range c.parts {
		list = append(list, &fsmpb.ListItem{
			NewConnection: &fsmpb.SwitchConn{Call: c.name, Device: x.device}, OldConnection: cmp.Or(was[x.device], &fsmpb.SwitchConn{Call: c.name, Device: x.device}),
			Endpoint: party(x.device), State: x.state, HasState: true,
		})
	}
	return list
}

// leave takes all that a device has in a call out of it; an event that follows says so.
func (p *picture) leave(c *call, device string) {
	c.end(device)
	if c.calling == device && len(c.parts) > 0 {
		c.calling = c.parts[0].device
	}
	for _, x := range slices.Clone(c.channels) {
		if x.device == device {
			c.channels = slices.DeleteFunc(c.channels, func(y *channel) bool { return y == x })
			p.changed.channel(x)
			x.call = nil
		}
	}
}
