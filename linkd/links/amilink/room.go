package amilink

import (
	"maps"
	"slices"
	"strconv"

	"github.com/holdline/holdline/transport/ami"
)

// A predictive dialler keeps its agent in a ConfBridge room, and sends one customer after another
// there. Each customer is a call of its own, and between them the agent is in no call.

// isRoom reports whether an event's bridge is a ConfBridge room.
func isRoom(m *ami.Message) bool {
	return m.Get("BridgeCreator") == "ConfBridge" || m.Get("BridgeType") == "base"
}

func (c *channel) isExternal() bool { return !c.wire() && !c.phone }

// hosts returns the phones in the room of a channel, and all channels that are joined to it. There
// are no hosts while an external party is in the room.
func (p *picture) hosts(in *channel) (phones, all []*channel) {
	for _, x := range sortedByAge(slices.Collect(maps.Keys(p.reaches(in)))) {
		switch {
		case x.call != in.call:
			continue
		case x.isExternal():
			return nil, nil
		case x.phone:
			phones = append(phones, x)
		}
		all = append(all, x)
	}
	return phones, all
}

// roomLeft ends a customer's call for a host that stays alone in the room. The last party of any other
// conference stays in its call.
func (p *picture) roomLeft(bridge string) {
	rest := p.bridges[bridge]
	if len(rest) == 0 || rest[0].call == nil || !rest[0].call.guest {
		return
	}
	if phones, all := p.hosts(rest[0]); len(phones) == 1 && phones[0].host {
		p.dismiss(phones, all)
	}
}

// makeRoom prepares a room for an external party that enters it alone. The phones there leave their call
// if it was an earlier customer's, or if a lone phone's would displace one that clients already know.
func (p *picture) makeRoom(c *channel) {
	first := p.bridges[c.bridge][0]
	if !c.room || first.call == nil || first.call == c.call || c.call.find((*channel).isExternal) == nil || p.asReleased() {
		return
	}
	p.changed.call(first.call)
	for _, x := range first.call.channels {
		x.host = false
	}
	phones, all := p.hosts(first)
	if len(phones) == 0 || len(c.call.talking("")) > 1 {
		return
	}
	if first.call.guest || len(phones) == 1 && c.call.via != "" {
		p.dismiss(phones, all)
	}
	for _, x := range phones {
		x.host = true
	}
}

// dismiss takes the channels of a room out of their call. Its phones are idle until a party joins them.
func (p *picture) dismiss(phones, all []*channel) {
	from := phones[0].call
	p.releaseBefore(phones[0])
	for _, x := range all {
		p.leaveDialplan(x, nil)
	}
	for _, x := range phones {
		x.idle, x.caller, x.answered, x.held, x.exten = true, false, false, false, ""
		p.update(from, x.device, why{})
	}
	to := p.newCall(phones[0].id + "-" + strconv.FormatInt(p.now.UnixMicro(), 10))
	for _, x := range all {
		p.enter(x, to)
	}
}

// wakeHosts connects the idle phones of a call that another party has joined.
func (p *picture) wakeHosts(c *call) {
	if c.find(func(x *channel) bool { return !x.idle }) == nil {
		return
	}
	for _, x := range slices.Clone(c.channels) {
		if x.idle {
			p.answers(x)
		}
	}
}
