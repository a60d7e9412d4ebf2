package amilink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Call set-up. Channel drivers differ in a caller's first state: chan_pjsip starts at Ring, chan_sip
// at Down, DAHDI at Pre-ring or Rsrvd. A channel that was not dialled is therefore a caller from the
// first event that shows it in the dialplan: it is in Ring, is answered, dials or joins a queue.

func (p *picture) newChannel(m *ami.Message) {
	c := p.seen(m, "")
	if c == nil || c.call == nil {
		return
	}
	p.learn(c)
	c.home = strings.Clone(m.Get("Context"))
	if !c.caller {
		c.exten = address(m.Get("Exten"))
	}
	switch {
	case c.wire() && c.desc == "Ring":
		c.call.called = cmp.Or(c.call.called, c.exten)
	case c.desc == "Ring" || c.desc == "Up" && m.Get("Linkedid") == c.id:
		p.originates(c, m)
	}
}

func (p *picture) newState(m *ami.Message) {
	c := p.seen(m, "")
	if c == nil || c.call == nil {
		return
	}
	switch c.desc {
	case "Ring":
		p.originates(c, m)
	case "Ringing":
		c.ringing = true
		p.update(c.call, c.device, c.call.delivered())
	case "Up":
		if m.Get("Linkedid") == c.id && !c.wire() {
			p.originates(c, m)
		}
		p.maybeAnsweredByDialplan(c, m.Get("Exten"))
	}
}

// originates makes a channel its call's caller, unless it was dialled or already has a role.
func (p *picture) originates(c *channel, m *ami.Message) {
	if c.wire() && c.desc == "Up" && !c.answered && c.dialler != nil { // Dial has sent it on into the dialplan
		p.answers(c)
	}
	if c.wire() || c.dialled && !c.idle || c.ringing || c.talks() {
		return
	}
	c.caller, c.idle, c.exten = true, false, cmp.Or(c.exten, address(m.Get("Exten")))
	p.refresh(c.call, why{})
}

// dialState reports early media (183 Session Progress) as alerting. Many carriers send no 180, and
// the channel's state does not change.
func (p *picture) dialState(m *ami.Message) {
	if m.Get("DialStatus") != "PROGRESS" {
		return
	}
	if to := p.seen(m, "Dest"); to != nil && to.call != nil && !to.wire() && !to.ringing {
		to.ringing = true
		w := to.call.delivered()
		w.cause = cmp.Or(w.cause, "networkSignal")
		p.update(to.call, to.device, w)
	}
}

// delivered is what is said of a call that begins to ring somewhere.
func (c *call) delivered() why {
	for _, x := range c.channels {
		if x.queue != "" {
			return why{cause: "distributed", last: x.queue}
		}
		if x.recalled && !x.answered && !x.abandoned {
			return why{cause: "recall"}
		}
	}
	return why{}
}

// to is the variable that Holdline gives a call that Asterisk makes for it: nothing else says
// whom it is for before it is on its way.
const to = "HOLDLINE_TO"

func (p *picture) localBridge(m *ami.Message) {
	if one, two := p.seen(m, "LocalOne"), p.seen(m, "LocalTwo"); one != nil && two != nil {
		one.pair, two.pair = two, one
		p.join(one, two)
	}
}

// reached sets the called party of a call that has none yet: the extension that the caller is at,
// else the device that it reaches. The first leg of an Originate goes to the caller itself.
func (c *call) reached(exten, device string) {
	if !isNumber(exten) {
		exten = device
	}
	if c.called == "" && (!c.clicked || c.caller() != nil) {
		c.called = address(exten)
	}
}

func (p *picture) dialBegin(m *ami.Message) {
	from, to := p.seen(m, ""), p.seen(m, "Dest")
	if to == nil || to.call == nil {
		return
	}
	to.dialled = true
	p.identifyDialled(to, m.Get("DialString"), m.Get("DestCallerIDNum"))
	if from == nil && m.Get("DestLinkedid") != to.id {
		from = p.channels[m.Get("DestLinkedid")] // who pages several phones
	}
	if from == nil && p.recall(to, m) {
		return
	}
	if from == nil { // Asterisk itself calls whom it makes a call for
		if !to.call.requested && to.call.caller() == nil {
			to.call.called = "" // a Local channel's extension is the caller's own number
		}
		to.call.clicked = true
		p.refresh(to.call, why{})
		return
	}
	if from.call == nil { // it was transferred away, and yet it goes on
		p.enter(from, p.newCall(from.id))
	}
	p.originates(from, m)
	if p.leavesOthers(from) {
		p.depart(from, p.newCall(to.id))
	}
	from.call.reached(m.Get("Exten"), to.device)
	p.leaveRoutePoint(from, partyOr(to.device))
	p.leaveDialplan(from, partyOr(to.device))
	p.forgetFailed(from.call, why{cause: "callForwardBusy", to: partyOr(to.device)})
	to.dialler, from.call.ending = from, false
	p.join(from, to)
	p.refresh(from.call, from.call.delivered())
}

// unreached are the outcomes of a dial that mean that somebody can't be reached.
var unreached = map[string]string{"BUSY": "busy", "CONGESTION": "networkCongestion", "CHANUNAVAIL": "destOutOfOrder", "INVALIDARGS": "destNotObtainable"}

func (p *picture) dialEnd(m *ami.Message) {
	from, to := p.seen(m, ""), p.seen(m, "Dest")
	if to == nil || to.call == nil {
		return
	}
	status, forward := m.Get("DialStatus"), strings.Clone(m.Get("Forward"))
	to.abandoned = status != "ANSWER"
	switch {
	case status == "ANSWER":
		if from != nil && from.call != nil {
			if to.call != from.call { // a pickup without a Pickup event: to was never dialled
				p.leaveDialplan(to, nil)
				to.dialler = from
			}
			from.taken = true
			p.join(to, from)
			if from.queue == "" && mayBeFollowMe(to, m) && !p.asReleased() {
				return // FollowMe reports this before the confirmation: only the bridge counts
			}
		}
		p.answers(to)
	case forward != "" && !to.wire() && from != nil:
		if to.call.part(to.device) == nil { // it never rang
			p.tellCall(to.call, fsmpb.EventType_DIVERTED, to.device, why{cause: "callForwardImmediate", to: party(forward)})
		}
		p.drop(to, why{cause: "callForwardImmediate", to: party(forward)})
	case status == "NOANSWER" && p.timedOut(from, to):
		p.drop(to, why{cause: "callNotAnswered", to: partyOr("")})
	case unreached[status] != "" && !to.wire():
		to.failed = unreached[status]
		p.update(to.call, to.device, why{cause: to.failed})
	}
}

// timedOut reports whether a caller's own Dial has given up on a ringing phone. That must not wait for
// the phone's Hangup, which races with the dialplan's next step and would make it look like a cancel.
func (p *picture) timedOut(from, to *channel) bool {
	if p.asReleased() || from == nil || from.call != to.call || from.wire() || to.wire() {
		return false
	}
	return from.caller && !from.hanging && from.queue == "" && to.ringing && len(to.call.talking("")) == 1
}

// answers is for who was called and took the call.
func (p *picture) answers(c *channel) {
	if !c.wire() && c.dialled && c.awaits == nil && !p.asReleased() {
		c.awaits = c.screener()
	}
	if c.awaits != nil {
		return
	}
	if c.call.clicked && c.call.alone(c) && !c.wire() {
		c.caller = true // its call goes out from here
		c.call.calling = c.device
	}
	c.answered, c.ringing, c.idle = true, false, false
	p.confirm(c)
	for _, x := range c.call.channels {
		if x.device == c.device && !c.wire() && !x.talks() && x.dialler == c.dialler {
			x.released = true // the DN's other endpoints stop ringing, however late their Hangup comes
		}
	}
	p.update(c.call, c.device, why{})
	if !c.wire() {
		p.forgetFailed(c.call, why{cause: "busy"}) // who rang with it
	}
}

// drop takes a channel out of its call though it lives on for a moment.
func (p *picture) drop(c *channel, w why) {
	from := c.call
	p.enter(c, nil)
	p.update(from, c.device, w)
}

// forgetFailed ends the parts of those who couldn't be reached, as the call goes on to somebody
// else.
func (p *picture) forgetFailed(c *call, w why) {
	for _, x := range slices.Clone(c.parts) {
		if x.kept && x.state == fsmpb.ConnectionState_FAIL {
			x.kept = false
			p.update(c, x.device, w)
		}
	}
}

// source returns the channel whose Dial or Queue makes c ring, through any Local pairs.
func (c *channel) source() *channel {
	x := c.dialler
	for range c.call.members() { // bounds the walk
		if x == nil || x.queue != "" && !x.wire() || x.pair == nil || x.pair.dialler == nil || x.pair.answered {
			break
		}
		x = x.pair.dialler
	}
	return x
}
