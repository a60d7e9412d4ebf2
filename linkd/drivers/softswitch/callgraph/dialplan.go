package callgraph

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Voicemail, menus and empty conference rooms answer a call without a second channel. The application is
// reported as a connected party until the caller moves on or hangs up.

// dialplanDevice stands for an application that has no number of its own, such as a phone's mailbox.
const dialplanDevice = "dialplan"

// maybeAnsweredByDialplan handles a channel that went Up. Pickups and queues answer first, too,
// so the application counts only if the caller is still alone after answerWait.
func (g *Graph) maybeAnsweredByDialplan(c *Channel, exten, peer string) {
	if !g.inDialplan(c) {
		return
	}
	device := Address(exten)
	switch dn := g.DN(device); {
	case c.isAway():
		device = foreignDevice(dialplanDevice)
	case dn != "" && (g.Kind(dn) == fsmpb.DeviceKind_ACD || g.Kind(dn) == fsmpb.DeviceKind_ROUTE_POINT), g.queues[device], g.parkedAt(device):
		return // the queue or the parked party follows
	case !IsNumber(device) || g.DialStrings[g.Endpoint(g.Resolve(device))] != "" || dn != "" && g.Kind(dn) == fsmpb.DeviceKind_STATION:
		device = dialplanDevice
	case dn != "":
		device = dn
	}
	g.later(g.answerWait(c, peer), timer{kind: answerTimer, subject: c.ID, device: device})
}

func (g *Graph) answeredByDialplan(c *Channel, device string) {
	if g.inDialplan(c) {
		g.reachesService(c)
		c.App = device
		c.Call.reached(device, "")
		g.update(c.Call, device, detail{})
		g.forgetFailed(c.Call, detail{cause: "busy"})
	}
}

// inDialplan reports whether a channel runs the dialplan for a monitored caller who has reached no
// other party.
func (g *Graph) inDialplan(c *Channel) bool {
	return g.aloneInDialplan(c) && g.Wanted(c.Call.Talking("")[0])
}

func (g *Graph) aloneInDialplan(c *Channel) bool {
	if c.Call == nil || c.WasDialled() && !c.IsCaller() || c.App != "" || !g.IsAlone(c) || c.IsHangingUp() || c.Call.parked != "" {
		return false
	}
	return len(c.Call.Talking("")) == 1 && !slices.ContainsFunc(c.Call.Channels, func(x *Channel) bool {
		return x.Queue != "" || x.WasDialled() && !x.IsWire() && !x.Talks() && !x.IsHangingUp() && x.Phase != PhaseRinging || x.isRinging() && !x.IsWire()
	})
}

// leaveDialplan ends the connection of the application that answered a channel. The call is diverted
// if it goes on to another party.
func (g *Graph) leaveDialplan(c *Channel, to *fsmpb.Party) {
	app := c.App
	c.App = ""
	if isForeign(app) && c.Bridge != "" { // the outer party stays
		to = partyOr("")
	}
	g.update(c.Call, app, detail{to: to})
}

func (g *Graph) parkedAt(space string) bool { return len(g.bySpace[space]) > 0 }
