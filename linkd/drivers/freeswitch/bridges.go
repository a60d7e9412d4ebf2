package freeswitch

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// Bridges, rooms, parking, transfers and consultations.

// pairID names the bridge of two channels. FreeSWITCH has no ID for it.
func pairID(a, b string) string { return min(a, b) + "+" + max(a, b) }

// peer returns the only other channel in a bridge that is no room, or nil.
func (p *pbxModel) peer(c *callgraph.Channel) *callgraph.Channel {
	for _, x := range p.Bridges[c.Bridge] {
		if x != c && !c.InRoom() && len(p.Bridges[c.Bridge]) == 2 {
			return x
		}
	}
	return nil
}

// unbridge takes a channel, which may be nil, out of its bridge. A bridge of two ends with that.
func (p *pbxModel) unbridge(c *callgraph.Channel) {
	if c == nil || c.Bridge == "" {
		return
	}
	peer, bridge := p.peer(c), callgraph.Bridge{ID: c.Bridge}
	if p.LeaveBridge(p.Touch(c.ID), bridge); peer != nil {
		p.LeaveBridge(p.Touch(peer.ID), bridge)
	}
}

// bridged takes an event that connects two channels, of which either may be nil.
func (p *pbxModel) bridged(a, b *callgraph.Channel, e esl.Event) {
	rings := func(c *callgraph.Channel) bool { return c.WasDialled() && c.Phase != callgraph.PhaseUp }
	if a != nil && b != nil && a != b && !rings(a) && !rings(b) && e.Sequence() >= max(a.MoveEvent, b.MoveEvent) {
		a.MoveEvent, b.MoveEvent = e.Sequence(), e.Sequence()
		p.beforeBridge(a, b, e)
		p.connectDiallerAgent(a, b, e)
		p.bridge(a, b)
	}
}

// connectDiallerAgent precedes the bridge of two channels. A dialler keeps its agent's channel parked, and bridges
// one customer after another to it. The event has the variables of only one channel.
func (p *pbxModel) connectDiallerAgent(a, b *callgraph.Channel, e esl.Event) {
	p.ConnectToLine(a, b, parkingOf(a, e))
	p.ConnectToLine(b, a, parkingOf(b, e))
}

// parkingOf returns what an event shows of a channel's setting to outlive its bridges.
func parkingOf(c *callgraph.Channel, e esl.Event) callgraph.Parking {
	switch {
	case e[variable+consultsBy] != "":
		return callgraph.NotParked
	case e[channelID] == c.ID && e[variable+"park_after_bridge"] == "true":
		return callgraph.Parked
	case e[channelID] != c.ID && e.Name() == "CHANNEL_BRIDGE":
		return callgraph.MayBeParked
	}
	return callgraph.NotParked
}

func (p *pbxModel) bridge(a, b *callgraph.Channel) {
	id := pairID(a.ID, b.ID)
	if a.Bridge == id && b.Bridge == id {
		return
	}
	p.unbridge(a)
	p.unbridge(b)
	p.connectQueued(a, b)
	a.Peers, b.Peers = a.Peers+1, b.Peers+1
	if one, two := p.transferer(a, b); one != nil {
		p.AttendedTransfer(one, two, nil)
	}
	if p.mobility(a) >= p.mobility(b) {
		a, b = b, a
	}
	p.BridgeTwo(a, b, id)
}

// mobility ranks the reasons for a channel to leave its call for that of its new peer.
func (p *pbxModel) mobility(c *callgraph.Channel) int {
	switch {
	case p.HeldCall(c) != nil:
		return 3
	case !c.IsCaller() && !c.HasAnswered():
		return 2
	case c.IsPhone() && c.InCall() && len(c.Call.Parts) == 1:
		return 1
	}
	return 0
}

// transferer returns the channels of a third party in the calls of a and b, the held one first. Their
// bridge is its transfer, and has overtaken its hang-up.
func (p *pbxModel) transferer(a, b *callgraph.Channel) (one, two *callgraph.Channel) {
	if !a.InCall() || !b.InCall() || a.Call == b.Call {
		return nil, nil
	}
	for _, x := range p.Consulters(a.Call) {
		if x != a && x != b && (x.Call == b.Call || p.HeldCall(x) == b.Call) {
			return x, x
		}
	}
	for _, x := range a.Call.Channels {
		y := b.Call.Find(func(y *callgraph.Channel) bool { return y != b && y.Device == x.Device && y.Talks() })
		switch {
		case x == a || !x.IsPhone() || !x.Talks() || y == nil:
		case y.IsHeld() && !x.IsHeld():
			return y, x
		default:
			return x, y
		}
	}
	return nil, nil
}

// leavePeer takes a bridged channel's next step in the dialplan. A phone that it leaves behind has
// transferred it, and that phone's hang-up is still to come.
func (p *pbxModel) leavePeer(c *callgraph.Channel, to string) {
	peer := p.peer(c)
	if c.Bridge != "" && c.IsHeld() {
		p.Hold(c, false, "")
	}
	if p.unbridge(c); peer != nil && peer.IsPhone() {
		p.BlindTransfer(peer, cmp.Or(to, external))
	}
}

// transferOnHangup reports the transfer that a channel's hang-up completes, if any. No event reports one.
func (p *pbxModel) transferOnHangup(c *callgraph.Channel, e esl.Event) {
	if !c.InCall() || !c.Talks() {
		return
	}
	if p.steeredHangup(c, e) {
		return
	}
	blind, isBlind := strings.CutPrefix(e[variable+"transfer_destination"], "blind:")
	switch second := p.Touch(e[variable+"refer_uuid"]); {
	case second != nil && second != c:
		p.transfer(c, second, p.peer(c))
	case c.IsForeign() && isReplaced(e):
		p.BlindTransfer(c, external)
	case e[variable+"transfer_disposition"] == "replaced":
		if first := p.heldBy(c, p.Channels[strings.TrimPrefix(e[variable+"transfer_to"], "satt:")]); first != nil {
			p.transfer(first, c, p.peer(first))
		}
	case len(c.Call.Channels) == 1:
	case p.HeldCall(c) != nil && p.peer(c) != nil: // before the answer, the held party is dropped
		p.transfer(c, c, p.waitingFor(c))
	case isBlind && e[variable+"endpoint_disposition"] == "BLIND_TRANSFER":
		p.BlindTransfer(c, blind)
	case e[variable+transfersTo] != "" && !endedByParty(e):
		p.BlindTransfer(c, e[variable+transfersTo])
	}
}

// transfer is an attended transfer. The transferee, which may be nil, takes the place of two in its dial
// or queue.
func (p *pbxModel) transfer(one, two, transferee *callgraph.Channel) {
	p.unbridge(transferee)
	p.unbridge(two)
	p.AttendedTransfer(one, two, transferee)
}

// heldBy returns the other channel of c's phone that has a transferee, which may be nil, or else its only
// held one; nil if there is none.
func (p *pbxModel) heldBy(c, transferee *callgraph.Channel) (found *callgraph.Channel) {
	for _, x := range p.ChannelsOf(c.Endpoint) {
		if x == c || !x.IsPhone() || !x.InCall() || x.Call == c.Call {
			continue
		}
		if transferee != nil && x.Call == transferee.Call || transferee == nil && x.IsHeld() {
			if found != nil {
				return nil
			}
			found = x
		}
	}
	if found != nil {
		p.Touch(found.ID)
	}
	return found
}

// execute takes the start of an application.
func (p *pbxModel) execute(c *callgraph.Channel, e esl.Event) {
	application, data := e["Application"], e["Application-Data"]
	if !c.InCall() || !advance(&c.MoveEvent, e) {
		return
	}
	box, isMailbox := p.mailboxOf(e)
	switch target := p.Touch(data); {
	case application == "bridge" && e[variable+holds] != "":
		p.beginConsultation(c)
	case application == "bridge":
		p.leavePeer(c, bridgeTarget(e))
	case isMailbox:
		if p.peer(c) != nil {
			p.leavePeer(c, callgraph.Address(e[destination]))
		}
		p.AddressTo(c, box)
		if isMailboxScript(e) {
			p.AwaitMailbox(c)
		} else {
			p.Voicemail(c)
		}
	case application == "att_xfer":
		p.beginConsultation(c)
	case application == "intercept" && target.InCall() && target.Bridge == "":
		p.PickUp(c, target)
	case application == "three_way" && target.InCall():
		p.threeWay(c, target)
	}
}

// beginConsultation has a channel hold its peer, which waits in their bridge.
func (p *pbxModel) beginConsultation(c *callgraph.Channel) {
	if p.peer(c) != nil && p.HeldCall(c) == nil {
		p.Hold(c, true, "")
		p.LeaveBridge(c, callgraph.Bridge{ID: c.Bridge})
	}
}

// beforeDial takes a dial whose EXECUTE may still be on its way. A phone is taken to consult: if it was
// transferred instead, its peer's hang-up corrects that.
func (p *pbxModel) beforeDial(from, to *callgraph.Channel, e esl.Event) {
	if e[variable+redirects] == from.ID {
		p.leavePeer(from, callgraph.Address(e[destination]))
		return
	}
	if from.IsPhone() {
		p.beginConsultation(from)
	}
	p.leavePeer(from, to.Device)
}

// waitingFor returns the channel that waits while c consults, or nil.
func (p *pbxModel) waitingFor(c *callgraph.Channel) *callgraph.Channel {
	for _, x := range cmp.Or(p.HeldCall(c), c.Call).Members() {
		if x.Bridge == pairID(c.ID, x.ID) && x.Bridge != c.Bridge {
			return x
		}
	}
	return nil
}

// endConsultation takes the end of an att_xfer that has reached no party.
func (p *pbxModel) endConsultation(c *callgraph.Channel) {
	if waiting := p.waitingFor(c); waiting != nil {
		if p.HeldCall(c) == nil {
			p.Hold(c, false, "")
		}
		p.bridge(c, waiting)
	}
}

// threeWay adds a channel to the conversation of a host, which may have consulted it.
func (p *pbxModel) threeWay(c, host *callgraph.Channel) {
	bridge := host.Bridge
	if waiting := p.waitingFor(host); waiting != nil {
		bridge = waiting.Bridge
	}
	if p.unbridge(c); c.Call == host.Call {
		p.Conference(host, host)
	} else {
		p.Conference(host, c.Call.Find((*callgraph.Channel).Talks))
	}
	for _, x := range []*callgraph.Channel{c, host} {
		if bridge != "" && x.Bridge != bridge {
			p.EnterBridge(x, callgraph.Bridge{ID: bridge})
		}
	}
}

func (p *pbxModel) room(c *callgraph.Channel, e esl.Event) {
	switch room := (callgraph.Bridge{ID: e["Conference-Unique-ID"], Kind: callgraph.RoomBridge}); {
	case e["Action"] == "del-member":
		if c.Bridge == room.ID {
			p.LeaveBridge(c, room)
		}
	case c.Bridge != room.ID && advance(&c.MoveEvent, e):
		if name := e["Conference-Name"]; strings.HasPrefix(name, roomPrefix) {
			p.enterConference(room, name)
			return
		}
		if c.IsHeld() && !isHeld(e) { // its Retrieved must precede the conference
			p.Hold(c, false, "")
		}
		p.unbridge(c)
		p.EnterBridge(c, room)
	}
}

func (p *pbxModel) park(c *callgraph.Channel, e esl.Event) {
	switch retriever := p.Touch(e["Bridge-To-UUID"]); {
	case e["Action"] == "hold" && advance(&c.MoveEvent, e):
		p.unbridge(c)
		p.Park(c, e["Valet-Extension"])
	case e["Action"] == "bridge" && retriever != nil:
		p.Unpark(retriever, c)
		p.bridged(c, retriever, e)
	case e["Action"] == "exit":
		p.Park(c, "")
	}
}
