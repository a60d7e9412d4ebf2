package callgraph

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// maxHangUps bounds Call.hangUps. Only one of a call's last two parties can have ended it.
const maxHangUps = 2

// PartyHangsUp takes the evidence that a party itself, or a client on its behalf, ends a channel. It must
// precede the channel's Hangup. c may be nil.
func (g *Graph) PartyHangsUp(c *Channel) {
	if !c.InCall() || !c.Talks() || c.IsListener() {
		return
	}
	if c.IsHangingUp() && c.request == 0 {
		return // its dialplan has ended first
	}
	if !g.isTransferring(c) {
		g.presumeTransfer(c)
	}
	for _, call := range []*Call{c.Call, g.HeldCall(c)} {
		if call != nil {
			call.noteHangUp(c.Device)
			g.changed.call(call)
		}
	}
}

func (c *Call) noteHangUp(device string) {
	if !slices.Contains(c.hangUps, device) {
		c.hangUps = append(c.hangUps, device)
		c.hangUps = c.hangUps[max(len(c.hangUps)-maxHangUps, 0):]
	}
}

// hasHungUp reports whether PartyHangsUp has named a channel's party.
func (c *Channel) hasHungUp() bool {
	return c.InCall() && c.Talks() && slices.Contains(c.Call.hangUps, c.Device)
}

// forgetHangUp precedes the return of a device to a call.
func (c *Call) forgetHangUp(device string) {
	c.hangUps = slices.DeleteFunc(c.hangUps, func(x string) bool { return x == device })
}

// lastCourse returns the course of a followed call's end.
func (g *Graph) lastCourse(c *Call) *fsmpb.Course {
	shown := new(fsmpb.HangUps)
	for _, device := range c.hangUps {
		shown.Devices = append(shown.Devices, c.Shown(device))
	}
	return &fsmpb.Course{HangUps: shown, Unseen: c.fate == lostInRestart}
}

// NamesHangUp reports whether a record could name a channel's party as the one that hung up.
func (g *Graph) NamesHangUp(c *Channel) bool { return c.Talks() && g.Follows() }
