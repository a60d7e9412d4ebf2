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
	if !p.inDialplan(c) && !p.leftToDialplan(c) {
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
	if p.leftToDialplan(c) || p.inDialplan(c) && device == dialplanDevice {
		p.tellVoicemail(c)
	}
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
	return p.aloneInDialplan(c) && p.wanted(c.call.talking("")[0])
}

// leftToDialplan reports whether a channel runs the dialplan for any caller after a party was tried in vain.
func (p *picture) leftToDialplan(c *channel) bool {
	return !p.asReleased() && p.aloneInDialplan(c) && (len(c.call.left) > 0 || len(c.call.parts) > 1)
}

// voicemailVariable is set when the VoiceMail application returns. It is the only sign of a mailbox
// on a channel that was answered earlier.
const voicemailVariable = "VMSTATUS"

// tellVoicemail reports that a mailbox or an announcement has answered. CSTA clients get no event.
func (p *picture) tellVoicemail(c *channel) {
	if via := p.via(c.call, c.device); via != "" && !p.asReleased() {
		p.tell(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: fsmpb.EventType_CALL_INFORMATION, Via: via, Subject: &fsmpb.SwitchConn{Call: c.call.name, Device: c.device}, Voicemail: true,
		}}})
	}
}

func (p *picture) aloneInDialplan(c *channel) bool {
	if c.call == nil || c.dialled && !c.caller || c.app != "" || !p.waits(c) || c.hanging || c.call.parked != "" {
		return false
	}
	return len(c.call.talking("")) == 1 && !slices.ContainsFunc(c.call.channels, func(x *channel) bool {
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
