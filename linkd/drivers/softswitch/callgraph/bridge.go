package callgraph

import (
	"slices"
	"strings"
)

// BridgeKind is the purpose of a bridge.
type BridgeKind int

// The kinds of bridge.
const (
	TalkBridge    BridgeKind = iota
	RoomBridge               // a conference room
	HoldingBridge            // its channels are parked or wait, and do not hear each other
	AgentBridge              // a holding bridge in which agents wait off hook for calls
)

// Bridge is a bridge as an event or a list shows it.
type Bridge struct {
	ID   string
	Kind BridgeKind
}

func (b Bridge) holds() bool { return b.Kind == HoldingBridge || b.Kind == AgentBridge }

// EnterBridge takes a channel's entry into a bridge. A channel that has a counterpart meets the others
// later, as meeting.go describes.
func (g *Graph) EnterBridge(c *Channel, b Bridge) {
	seated := g.seat(c, b)
	if seated && c.counterpart == nil {
		g.meet(c)
	}
}

// seat puts a channel, which may be nil, into a bridge, and reports whether it can meet others there.
func (g *Graph) seat(c *Channel, b Bridge) bool {
	if c == nil {
		return false
	}
	if b.Kind == AgentBridge {
		g.agentWaits(c)
		g.markLoginLine(c)
	}
	if b.holds() {
		return false
	}
	if c.Call == nil { // it was transferred away, and yet it goes on
		g.enter(c, g.newCall(c.ID))
	}
	g.leaveRoutePoint(c, partyOr(""))
	g.addToBridge(c, b.ID)
	c.bridgeKind = b.Kind
	return true
}

// BridgeTwo is EnterBridge for two channels that enter a bridge of their own at once. If they are in
// different calls, the second one moves.
func (g *Graph) BridgeTwo(stays, moves *Channel, bridge string) {
	for _, c := range []*Channel{stays, moves} {
		if c.Call == nil { // it was transferred away, and yet it goes on
			g.enter(c, g.newCall(c.ID))
		}
		g.changed.channel(c)
		g.addToBridge(c, bridge)
	}
	g.meet(moves)
	g.meet(stays)
}

// LeaveBridge takes a channel's exit from a bridge.
func (g *Graph) LeaveBridge(c *Channel, b Bridge) {
	if c == nil {
		return
	}
	if c.Call != nil && b.holds() {
		g.setParked(c.Call, "") // it was retrieved, or its time is over
	}
	if c.Bridge != "" && c.Bridge != b.ID {
		return // a transfer has already moved it on
	}
	c.departure = stateIf(len(g.Bridges[c.Bridge]) == 2, leftPeer)
	id, room := c.Bridge, c.InRoom()
	g.removeFromBridge(c)
	if room {
		g.roomLeft(id)
	}
}

func (g *Graph) addToBridge(c *Channel, bridge string) {
	g.removeFromBridge(c)
	c.Bridge = strings.Clone(bridge)
	if members := g.Bridges[c.Bridge]; len(members) > 0 {
		c.place = members[len(members)-1].place + 1
	}
	g.Bridges[c.Bridge] = append(g.Bridges[c.Bridge], c)
}

func (g *Graph) removeFromBridge(c *Channel) {
	if c.Bridge == "" {
		return
	}
	rest := slices.DeleteFunc(g.Bridges[c.Bridge], func(x *Channel) bool { return x == c })
	if g.Bridges[c.Bridge] = rest; len(rest) == 0 {
		delete(g.Bridges, c.Bridge)
	}
	c.vacate()
	c.Dialler = nil
	for _, x := range c.Call.Members() {
		if x.Dialler == c && x.HasAnswered() {
			x.Dialler = nil
		}
	}
}

// meet makes one call of those whom a channel meets in its bridge.
func (g *Graph) meet(c *Channel) {
	if c.Call == nil || c.Bridge == "" {
		return
	}
	if !g.IsAlone(c) {
		for _, x := range g.Bridges[c.Bridge] {
			g.leaveDialplan(x, nil)
		}
	}
	if first := g.HeldCall(c); first != nil && slices.ContainsFunc(g.Bridges[c.Bridge], func(x *Channel) bool { return x.Call == first }) {
		g.comeBack(c, first)
	} else if g.leavesOthers(c) {
		g.depart(c, g.newCall(c.Bridge))
	}
	g.makeRoom(c)
	for _, x := range slices.Clone(g.Bridges[c.Bridge]) {
		if x != c && x.Call != nil {
			g.join(c, x)
		}
	}
	if !c.isConnected() {
		g.answers(c)
	}
	g.refresh(c.Call, detail{})
	g.connectAnnounced(c.Call)
	g.wakeHosts(c.Call)
}
