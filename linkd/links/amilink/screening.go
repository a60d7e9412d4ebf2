package amilink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Follow-me calls a phone through a Local channel, and asks whoever picks up to confirm. The phone has
// answered only when that channel joins the caller; until then it is reported as alerting.

// screener returns the Local channel through which c was called, if that has not joined its caller yet.
func (c *channel) screener() *channel {
	x := c
	for range c.call.members() { // bounds the walk
		if x.dialler == nil || !x.dialler.isSecondHalf() {
			break
		}
		if x = x.dialler.pair; x.dialler != nil && !x.answered {
			return x
		}
	}
	return nil
}

// mayBeFollowMe reports whether FollowMe may have called the channel of a DialEnd. It calls Local channels
// and leaves them their own extension, where Dial clears it at the answer.
func mayBeFollowMe(to *channel, m *ami.Message) bool {
	return to.pair != nil && m.Get("DestExten") == interfaceDevice(to.name)
}

// confirm connects the parties that have picked up behind a Local channel.
func (p *picture) confirm(local *channel) {
	for _, x := range slices.Clone(local.call.members()) {
		if x.awaits == local {
			x.awaits = nil
			p.answers(x)
		}
	}
}

// answeredInSubroutine returns the rows of the channel list with those of called channels corrected
// that run a subroutine of Dial, such as a confirmation prompt. They would pass for callers.
func answeredInSubroutine(rows []*ami.Message) (corrected []*ami.Message, ids []string) {
	dialling := make(map[string][]*ami.Message) // by Linkedid
	for _, m := range rows {
		if m.Get("Application") == "Dial" && m.Get("BridgeID") == "" {
			dialling[m.Get("Linkedid")] = append(dialling[m.Get("Linkedid")], m)
		}
	}
	corrected = slices.Clone(rows)
	for i, m := range rows {
		to, _ := split(m.Get("Channel"))
		calls := func(by *ami.Message) bool {
			return byAge(by.Get("Uniqueid"), m.Get("Uniqueid")) < 0 && dials(by.Get("Data"), to) != ""
		}
		runs := m.Get("ChannelStateDesc") == "Up" && m.Get("BridgeID") == "" && !wasCalled(m) && !strings.HasSuffix(m.Get("Channel"), ";2")
		if runs && slices.ContainsFunc(dialling[m.Get("Linkedid")], calls) {
			// Get returns the first header of a name.
			corrected[i] = &ami.Message{Headers: slices.Insert(slices.Clone(m.Headers), 1, ami.Header{Key: "Application", Value: "AppDial"})}
			ids = append(ids, m.Get("Uniqueid"))
		}
	}
	return corrected, ids
}

// listedScreening finds the listed parties that have picked up, but not confirmed. A queue has no
// confirmation of its own.
func (p *picture) listedScreening(inSubroutine []string) {
	for _, id := range inSubroutine {
		p.channels[id].answered, p.channels[id].ringing = false, true
	}
	for _, local := range p.channels {
		if local.pair == nil || local.dialler == nil || local.dialler.queue != "" || local.bridge != "" || p.asReleased() {
			continue
		}
		local.answered = false
		for _, x := range p.bridges[local.pair.bridge] {
			if !x.wire() && x.dialled {
				x.answered, x.ringing, x.awaits = false, true, local
			}
		}
	}
}
