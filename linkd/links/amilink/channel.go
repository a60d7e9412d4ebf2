package amilink

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// channel is one of Asterisk's: a phone's or trunk's part in a call, or one half of a Local pair,
// which is wire between others and of which nobody is told.
type channel struct {
	id, name   string
	endpoint   string // empty: wire
	device     string // whom it is told as; empty: wire
	phone      bool   // device is the endpoint's own, not the number of an external party
	preset     bool   // it had a caller ID when it was first seen
	callerName string
	withheld   bool   // its caller ID must not be presented
	home       string // its endpoint's context; empty if it was first seen in a list
	restricted bool   // its transfer context is noTransfer
	exten      string // that it dialled
	desc       string // Asterisk's state of it, as ChannelStateDesc
	dialled    bool   // Asterisk called it
	ringing    bool
	caller     bool   // it called, or Asterisk called it first to make a call for it
	answered   bool   // it was called, and took the call
	held       bool   // its phone holds the call
	resuming   bool   // it is back in a call that it held, and Unhold is still to come
	heldPeer   string // the ID of the only other channel in its bridge when it began to hold
	heldLine   string // its connected line number then
	offHold    bool   // the list showed that no party holds it
	listed     bool   // it was first seen in a list
	runs       bool   // the list showed it in an application that calls no other party
	unsure     bool   // only Asterisk's lists have told of it, and they don't know all who hold
	double     bool   // it is in another call, too, which it holds
	hanging    bool   // its end was asked for
	request    int    // the place of its hangup request in its call; 0: it made none
	leftFirst  bool   // it left its last bridge while the other party was still in it
	abandoned  bool   // its dial ended without an answer
	overdue    bool   // a list has lacked it before
	released   bool   // its connection was cleared ahead of its Hangup
	failed     string
	bridge     string
	place      int      // orders the channels of a bridge
	room       bool     // its bridge is a ConfBridge room
	host       bool     // it was in its room before the customer, who is the only external party there
	idle       bool     // it waits in a room for the next party
	pair       *channel // the other half of a Local pair
	dialler    *channel // who called it, until one of the two leaves a bridge
	successor  *channel // the transferee that took over its application
	awaits     *channel // it has picked up, and this Local channel has not joined the caller yet
	recalls    string   // the call that it transferred to a ringing party
	recalled   bool     // it rings because that transfer failed
	queue      string   // the device of the queue that it waits in
	taken      bool     // a party that it dialled has answered since it joined the queue
	app        string   // the device of the dialplan application that answered it
	agent      string   // whose call from a queue it is
	call       *call    // nil: it has left its call

	visit             *visit   // its stay at the route point in queue
	swapped           bool     // it is double, and back in the call that it consulted from
	private           []string // variables whose next value is not call data
	listens           bool     // it is a supervisor's, and hears its call without a bridge
	tap               tap
	records, recorded *recording // that it makes, and that is made of it
}

func (c *channel) wire() bool { return c.device == "" }

// talks reports whether a party is connected to its call, or holds it.
func (c *channel) talks() bool { return !c.wire() && (c.caller || c.answered) }

// seen finds the channel that an event names with the headers of a prefix. One that isn't known,
// because Asterisk doesn't tell events of one moment in a fixed order, is made from what the event
// says. Nil: the event names none, or one that is over.
func (p *picture) seen(m *ami.Message, prefix string) *channel {
	id := m.Get(prefix + "Uniqueid")
	if id == "" || p.over[id] {
		return nil
	}
	c := p.channels[id]
	p.changed.channel(c)
	if c != nil && c.successor != nil && p.channels[c.successor.id] != nil {
		p.changed.channel(c.successor)
		return c.successor // until the masquerade is complete, the application's events name c
	}
	if c == nil {
		c = &channel{id: strings.Clone(id), name: strings.Clone(m.Get(prefix + "Channel"))}
		p.identify(c, m.Get(prefix+"CallerIDNum"), m.Get(prefix+"Context"))
		c.call = p.newCall(c.id)
		c.call.channels = append(c.call.channels, c)
		p.channels[c.id] = c
		p.changed.channel(c)
	} else if !c.wire() && !c.phone && !c.dialled && c.device == c.endpoint && c.call != nil && c.call.part(c.device) == nil {
		c.device = p.external(c, m.Get(prefix+"CallerIDNum")) // the number may arrive after Newchannel
	}
	if desc := m.Get(prefix + "ChannelStateDesc"); desc != "" && desc != c.desc {
		c.desc = strings.Clone(desc)
	}
	c.noteName(m.Get(prefix + "CallerIDName"))
	return c
}

// state is the channel's part in its call as ECMA-269 has it; null: none that anybody is told of.
func (c *channel) state() fsmpb.ConnectionState {
	switch {
	case c.wire() || c.released:
		return fsmpb.ConnectionState_NULL
	case c.failed != "":
		return fsmpb.ConnectionState_FAIL
	case c.held && (c.caller || c.answered):
		return fsmpb.ConnectionState_HOLD
	case c.caller || c.answered:
		return fsmpb.ConnectionState_CONNECTED
	case !c.ringing:
		return fsmpb.ConnectionState_NULL
	case !c.call.alone(c):
		return fsmpb.ConnectionState_ALERTING
	case c.call.clicked:
		return fsmpb.ConnectionState_INITIATED // its own phone rings for the call that it is to make
	}
	return fsmpb.ConnectionState_NULL // who calls is told in a moment
}

// reaches lists the channels that are one call with c as Asterisk has it now: through bridges,
// Local pairs, and those who are being called.
func (p *picture) reaches(c *channel) map[*channel]bool {
	found := map[*channel]bool{c: true}
	for next := []*channel{c}; len(next) > 0; {
		x := next[0]
		next = next[1:]
		near := slices.Clone(p.bridges[x.bridge])
		near = append(near, x.pair, x.dialler)
		for _, y := range x.call.members() {
			if y.dialler == x {
				near = append(near, y)
			}
		}
		for _, y := range near {
			if y != nil && !found[y] {
				found[y] = true
				next = append(next, y)
			}
		}
	}
	return found
}

// connected lists the channels of c's call, and those that Asterisk has already joined to it.
func (p *picture) connected(c *channel) []*channel {
	found := p.reaches(c)
	for _, x := range c.call.members() {
		found[x] = true
	}
	return sortedByAge(slices.Collect(maps.Keys(found)))
}

// leavesOthers tells whether somebody else of c's call talks on where c isn't any more.
func (p *picture) leavesOthers(c *channel) bool {
	var with map[*channel]bool
	for _, x := range c.call.members() {
		if x == c || x.wire() || x.bridge == "" || x.hanging || x.awaits != nil {
			continue
		}
		if with == nil {
			with = p.reaches(c)
		}
		if !with[x] {
			return true
		}
	}
	return false
}

// enterBridge and leaveBridge keep the bridges' lists.
func (p *picture) enterBridge(c *channel, bridge string) {
	p.leaveBridge(c)
	c.bridge = strings.Clone(bridge)
	if members := p.bridges[c.bridge]; len(members) > 0 {
		c.place = members[len(members)-1].place + 1
	}
	p.bridges[c.bridge] = append(p.bridges[c.bridge], c)
}

func (p *picture) leaveBridge(c *channel) {
	if c.bridge == "" {
		return
	}
	rest := slices.DeleteFunc(p.bridges[c.bridge], func(x *channel) bool { return x == c })
	if p.bridges[c.bridge] = rest; len(rest) == 0 {
		delete(p.bridges, c.bridge)
	}
	c.bridge, c.place, c.room, c.host, c.dialler = "", 0, false, false, nil
	for _, x := range c.call.members() {
		if x.dialler == c && x.answered {
			x.dialler = nil
		}
	}
}
