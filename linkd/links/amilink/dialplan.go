package amilink

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Voicemail, menus and empty conference rooms answer a call without a second channel. The application is
// reported as a connected party until the caller moves on or hangs up.

// dialplanDevice stands for an application that has no number of its own, such as a phone's mailbox.
const dialplanDevice = "dialplan"

// maybeAnsweredByDialplan handles a channel that went Up. Pickups and queues answer first, too,
// so the application counts only if the caller is still alone after meetingWait.
func (p *picture) maybeAnsweredByDialplan(c *channel, exten string) {
	if !p.inDialplan(c) {
		return
	}
	device := address(exten)
	switch dn := p.dn(device); {
	case dn != "" && (p.kind(dn) == fsmpb.DeviceKind_ACD || p.kind(dn) == fsmpb.DeviceKind_ROUTE_POINT), p.queues[device], p.parkedAt(device):
		return // the queue or the parked party follows
	case !isNumber(device) || p.dial[p.endpoint(p.resolve(device))] != "" || dn != "" && p.kind(dn) == fsmpb.DeviceKind_STATION:
		device = dialplanDevice
	case dn != "":
		device = dn
	}
	p.later(meetingWait, timer{kind: answerTimer, subject: c.id, device: device})
}

func (p *picture) answeredByDialplan(c *channel, device string) {
	if p.inDialplan(c) {
		c.app = device
		c.call.reached(device, "")
		p.update(c.call, device, why{})
		p.forgetFailed(c.call, why{cause: "busy"})
	}
}

// inDialplan reports whether a channel runs the dialplan for a monitored caller who has reached no
// other party.
func (p *picture) inDialplan(c *channel) bool {
	if c.call == nil || c.dialled && !c.caller || c.app != "" || !p.waits(c) || c.hanging || c.call.parked != "" {
		return false
	}
	talking := c.call.talking("")
	return len(talking) == 1 && p.wanted(talking[0]) && !slices.ContainsFunc(c.call.channels, func(x *channel) bool {
		return x.queue != "" || x.dialled && !x.wire() && !x.talks() && !x.hanging && x.desc != "Ringing" || x.ringing && !x.wire()
	})
}

// leaveDialplan ends the connection of the application that answered a channel. The call is diverted
// if it goes on to another party.
func (p *picture) leaveDialplan(c *channel, to *fsmpb.Party) {
	app := c.app
	c.app = ""
	p.update(c.call, app, why{to: to})
}

func (p *picture) parkedAt(space string) bool {
	for _, c := range p.calls {
		if c.parked == space && space != "" {
			return true
		}
	}
	return false
}
