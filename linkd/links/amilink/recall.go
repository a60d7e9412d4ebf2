package amilink

import (
	"github.com/holdline/holdline/transport/ami"
)

// If an attended transfer is completed while its target rings and the target does not answer, Asterisk
// calls the transferer back. No event links that channel to the call. But the transferer's old channel
// lives until the transfer is settled, and the new one has its endpoint and its connected line.

// recall makes a channel that Asterisk itself dials ring for the call that it recalls, and reports
// whether there is one.
func (p *picture) recall(to *channel, m *ami.Message) bool {
	if to.call.requested || p.asReleased() {
		return false
	}
	endpoint, _ := split(to.name)
	var transferers []*channel
	for _, x := range p.channels {
		if p.calls[x.recalls] == nil {
			continue
		}
		if own, _ := split(x.name); own == endpoint && x.heldLine == m.Get("DestConnectedLineNum") {
			transferers = append(transferers, x)
		}
	}
	if len(transferers) == 0 {
		return false
	}
	c := p.calls[sortedByAge(transferers)[0].recalls]
	if c == to.call {
		return false
	}
	p.absorb(c, to.call)
	p.forgetFailed(c, why{cause: "recall", to: partyOr(to.device)})
	to.recalled, to.dialler, c.ending = true, c.find((*channel).talks), false
	p.refresh(c, c.delivered())
	return true
}
