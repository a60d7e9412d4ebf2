package callgraph

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Channel is a phone's or trunk's leg of a call, or wire between others, such as one half of a local
// pair. Wire is never reported.
//
// Its state is divided into roles, which the files channel_*.go define. A role's zero value is that of a
// new channel. Its methods change only that role; the operations of [Graph] combine them and report.
type Channel struct {
	ID, Name string
	Phase    string // one of the phases, or the PBX's word for another state
	Call     *Call  // nil: it has left its call

	identity
	callerID
	setup
	bridging
	holding
	transferring
	routing
	serving
	overhearing
	clearing
	evidence

	// For a PBX whose events can change places: the numbers of the last ones that have changed its hold, and
	// its bridge or queue.
	HoldEvent, MoveEvent int64
}

// stateIf returns a state if a condition holds, and else the initial state of its type.
func stateIf[S ~uint8 | ~int](condition bool, state S) S {
	if condition {
		return state
	}
	return 0
}

// Talks reports whether a party is connected to its call, or holds it.
func (c *Channel) Talks() bool { return !c.IsWire() && c.isConnected() }

// The phases of a channel that the graph interprets. Checkpoints contain these words.
const (
	PhaseCalling = "Ring"    // it has called in, and is not answered
	PhaseRinging = "Ringing" // it was called, and rings
	PhaseUp      = "Up"
)

// Sighting is what an event or a list shows of a channel. Only the ID is required.
type Sighting struct {
	ID, Name           string
	Number, CallerName string // its caller ID
	Context            string // in the dialplan
	Phase              string
	Origin             Side // the tenant whose dialplan has first had it, if the PBX shows that
}

// See returns the channel of a sighting, and creates it if necessary: events of one moment come in no
// fixed order. It returns nil for an empty ID, and for a channel that has just ended.
func (g *Graph) See(s Sighting) *Channel {
	if s.ID == "" || g.over[s.ID] {
		return nil
	}
	c := g.Touch(s.ID)
	if successor := g.Successor(c); successor != c {
		return successor
	}
	if c == nil {
		c = &Channel{ID: strings.Clone(s.ID), Name: strings.Clone(s.Name)}
		c.parsed = g.Dialect.Parse(c.Name)
		g.identify(c, s.Number, s.Context)
		g.findOwner(c, s.Origin)
		c.Call = g.newCall(c.ID)
		c.Call.Channels = append(c.Call.Channels, c)
		g.addChannel(c)
		g.changed.channel(c)
	} else if !c.IsWire() && !c.IsPhone() && !c.WasDialled() && c.Device == c.Endpoint && c.Call != nil && c.Call.Part(c.Device) == nil {
		c.Device = g.external(c, s.Number) // the number may arrive after the channel
	}
	if s.Phase != "" && s.Phase != c.Phase {
		c.Phase = strings.Clone(s.Phase)
	}
	if c.isAway() && !c.IsForeign() && !c.IsPhone() {
		return c // another tenant's dialplan may have changed its caller ID
	}
	g.renumber(c, s.Number)
	if !c.showsOwnNumber(s.Number) {
		c.shownID = replacedID
	}
	c.noteName(s.CallerName)
	return c
}

// Successor returns the channel that has taken another's place in its application, or else that one, which
// may be nil. Until the transfer is complete, the application's events name the old channel.
func (g *Graph) Successor(c *Channel) *Channel {
	if c == nil || c.successor == nil || g.Channels[c.successor.ID] == nil {
		return c
	}
	g.changed.channel(c.successor)
	return c.successor
}

// InCall reports whether a channel, which may be nil, is in a call.
func (c *Channel) InCall() bool { return c != nil && c.Call != nil }

// IsSecondHalf reports whether a channel is the half of a local pair that runs the dialplan. It reads the
// digits of the party that called the pair.
func (c *Channel) IsSecondHalf() bool { return c.Pair != nil && c.parsed.SecondHalf }

// state returns the channel's ECMA-269 connection state; null if it has no connection to report.
func (c *Channel) state() fsmpb.ConnectionState {
	switch {
	case c.IsWire() || c.connection == released:
		return fsmpb.ConnectionState_NULL
	case c.failed != "":
		return fsmpb.ConnectionState_FAIL
	case c.IsHeld() && c.isConnected():
		return fsmpb.ConnectionState_HOLD
	case c.isConnected():
		return fsmpb.ConnectionState_CONNECTED
	case !c.isRinging():
		return fsmpb.ConnectionState_NULL
	case !c.Call.alone(c), c.origin == alertedByPBX:
		return fsmpb.ConnectionState_ALERTING
	case c.Call.clicked:
		return fsmpb.ConnectionState_INITIATED // its own phone rings for the call that it is to make
	}
	return fsmpb.ConnectionState_NULL // its caller is not known yet
}

// reaches lists the channels that are one call with c as the PBX has it now: through bridges,
// local pairs, and those who are being called.
func (g *Graph) reaches(c *Channel) map[*Channel]bool {
	found, near := map[*Channel]bool{c: true}, make([]*Channel, 0, 16)
	for next := append(make([]*Channel, 0, 16), c); len(next) > 0; {
		x := next[0]
		next = next[1:]
		near = append(near[:0], g.Bridges[x.Bridge]...)
		near = append(near, x.Pair, x.Dialler)
		for _, y := range x.Call.Members() {
			if y.Dialler == x {
				near = append(near, y)
			}
		}
		for _, y := range near {
			if y != nil && !found[y] {
				found[y] = true
				next = append(next, y)
			}
		}
	}
	return found
}

// Connected lists the channels of c's call, and those that the PBX has already joined to it.
func (g *Graph) Connected(c *Channel) []*Channel {
	found := g.reaches(c)
	for _, x := range c.Call.Members() {
		found[x] = true
	}
	return g.sortedByAge(slices.Collect(maps.Keys(found)))
}

// leavesOthers reports whether another party of c's call is in a bridge that c no longer reaches.
func (g *Graph) leavesOthers(c *Channel) bool {
	var with map[*Channel]bool
	for _, x := range c.Call.Members() {
		if x == c || x.IsWire() || x.Bridge == "" || x.IsHangingUp() || x.awaits != nil {
			continue
		}
		if with == nil {
			with = g.reaches(c)
		}
		if !with[x] {
			return true
		}
	}
	return false
}

// splitsOff reports whether a channel that goes on in the dialplan starts a call of its own. A single party
// that it leaves behind is about to hang up, or has transferred it: that event can come later.
func (g *Graph) splitsOff(c *Channel) bool {
	if !g.leavesOthers(c) {
		return false
	}
	othersStay := slices.ContainsFunc(c.Call.Channels, func(x *Channel) bool { return x.InRoom() || x.IsConsulting() }) || c.IsHeld()
	return othersStay || len(c.Call.Talking("")) > 2
}

// IsAlone reports whether a channel is in no bridge with another one.
func (g *Graph) IsAlone(c *Channel) bool { return len(g.Bridges[c.Bridge]) < 2 }

// withheldIn lists the parties of a call that withhold their numbers from a monitored device. A phone
// that withholds it on an outgoing call hides nothing from the clients.
func (g *Graph) withheldIn(c *Call) (devices []string) {
	if c.Crosses() && c.withheldOuter == c.outer.Device {
		devices = append(devices, c.withheldOuter)
	}
	for _, x := range c.Channels {
		device := plainDevice(x.Device)
		if !x.IsWithheld() || x.IsWire() || device != c.Shown(x.Device) {
			continue
		}
		if !slices.Contains(devices, device) && (x.isExternal() || g.watched(c, device) != "") {
			devices = append(devices, device)
		}
	}
	return devices
}
