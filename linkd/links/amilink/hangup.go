package amilink

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Call clearing. Each channel's thread sends its own Hangup, so their order does not show which party
// hung up. The order of the hangup requests does, and connections are cleared in that order.

// failures are the causes (Q.850) with which the call of a caller ends whom nobody was called
// for, and what they are in ECMA-269.
var failures = map[int]string{
	1: "destNotObtainable", 3: "destNotObtainable", 17: "busy", 20: "destOutOfOrder", 27: "destOutOfOrder", 28: "destNotObtainable",
	34: "networkCongestion", 38: "networkOutOfOrder", 42: "networkCongestion",
}

func (p *picture) hangupRequest(m *ami.Message) {
	c := p.channels[m.Get("Uniqueid")]
	if c == nil {
		return
	}
	p.requestsHangup(c)
	cause, called := failures[m.Int("Cause")], p.resolve(c.exten)
	foreign := c.ofOtherTenant() && !p.asReleased()
	if c.call == nil || !c.caller || foreign || cause == "" || called == "" || len(c.call.parts) > 1 || m.Get("ChannelStateDesc") == "Up" {
		return
	}
	if c.call.part(called) == nil {
		x := &part{device: called, state: fsmpb.ConnectionState_FAIL, kept: true}
		c.call.parts = append(c.call.parts, x)
		p.tellCall(c.call, fsmpb.EventType_FAILED, called, why{cause: cause})
	}
}

// dialplanEnds is the Cause of the SoftHangupRequest that follows the end of any channel's dialplan,
// whichever party hung up. It is a flag of Asterisk's, not a Q.850 cause. The Hangup action sends no
// request of its own, so its channel is recognised by having left the bridge first.
const dialplanEnds = 16

func (p *picture) softHangupRequest(m *ami.Message) {
	switch c := p.channels[m.Get("Uniqueid")]; {
	case c == nil:
	case m.Int("Cause") == dialplanEnds && (!c.leftFirst || c.call == nil || c.call.ending):
		c.hanging = true
	default:
		p.requestsHangup(c)
	}
}

func (p *picture) requestsHangup(c *channel) {
	if c.hanging = true; c.request == 0 {
		last := 0
		for _, x := range c.call.members() {
			last = max(last, x.request)
		}
		c.request = last + 1
	}
	if c.call != nil && c.talks() && !c.listens {
		c.call.ending = true
	}
}

// releaseBefore clears the parties of c's call that asked to hang up before c did.
func (p *picture) releaseBefore(c *channel) {
	var first []*channel
	for _, x := range c.call.members() {
		if x != c && x.talks() && x.request != 0 && (c.request == 0 || x.request < c.request) {
			first = append(first, x)
		}
	}
	slices.SortFunc(first, func(a, b *channel) int { return cmp.Compare(a.request, b.request) })
	for _, x := range first {
		p.release(x)
	}
}

// release clears the connection of a channel ahead of its Hangup.
func (p *picture) release(c *channel) {
	c.released = true
	p.update(c.call, c.device, why{})
}

// clearings are ECMA-269's words for the causes (Q.850) of a channel's end.
var clearings = map[int]string{17: "busy", 18: "callNotAnswered", 19: "callNotAnswered", answeredElsewhere: "callPickup"}

// answeredElsewhere is the cause for phones that rang with others, of which one was answered.
const answeredElsewhere = 26

// overFor is how long events may come that name a channel after its end.
const overFor = 10 * time.Second

func (p *picture) hangup(m *ami.Message) {
	c := p.channels[m.Get("Uniqueid")]
	if c == nil {
		return
	}
	p.endRecording(c)
	delete(p.channels, c.id)
	delete(p.taps, c.id)
	p.later(overFor, timer{kind: overTimer, subject: c.id})
	p.leaveBridge(c)
	p.agentLeaves(c)
	if o := p.held(c); o != nil { // which waits in vain
		o.part(c.device).kept = false
		p.update(o, c.device, why{})
	}
	of := c.call
	if of == nil {
		return
	}
	if !c.wire() || c.app != "" {
		p.releaseBefore(c)
	}
	if c.request == 0 { // the application hung up
		p.leaveDialplan(c, nil)
	}
	w := why{cause: clearings[m.Int("Cause")], to: p.goesTo(c)}
	switch {
	case m.Int("Cause") == answeredElsewhere: // which may be told before the answer
		w.to = nil
	case w.to != nil && w.cause == "":
		w.cause = "redirected"
	}
	if x := of.part(c.device); c.failed != "" && x != nil && of.caller() != nil && len(of.talking(c.device)) < 2 {
		x.kept = true // until its caller has heard it
	}
	p.leaveCall(c, w)
}

// leaveCall takes a channel out of its call, with the queue or application that it is in.
func (p *picture) leaveCall(c *channel, w why) {
	of, queue, app := c.call, c.queue, c.app
	c.queue, c.app, c.visit = "", "", nil
	if len(of.channels) == 1 && c.failed == "" && cmp.Or(queue, app) != "" { // the call ends with its last channel
		c.released = true
		p.update(of, c.device, w)
	}
	p.enter(c, nil)
	p.update(of, c.device, w)
	p.update(of, queue, why{})
	p.update(of, app, why{})
}

// goesTo says where a call goes on without somebody who was called; nil if it ends for them.
func (p *picture) goesTo(c *channel) *fsmpb.Party {
	if c.call.parked != "" {
		return party(c.call.parked)
	}
	if c.caller || c.hanging || c.answered && c.call.ending {
		return nil
	}
	others := c.call.talking(c.device)
	for _, x := range c.call.channels {
		switch {
		case x == c || x.wire() || x.hanging || x.device == c.device:
		case x.queue != "":
			return party(x.queue)
		case x.caller && len(others) == 1, x.answered && len(others) == 1:
			return partyOr("") // it is alone, and lives on
		}
	}
	return nil
}

// agentWaits handles a phone that stays off hook between calls (AgentLogin). While it waits in the
// agents' holding bridge it is in no call.
func (p *picture) agentWaits(c *channel) {
	if c.call != nil {
		p.releaseBefore(c)
		p.leaveCall(c, why{})
	}
	p.agentLeaves(c)
	c.caller, c.answered, c.held, c.released, c.exten = false, false, false, false, ""
}
