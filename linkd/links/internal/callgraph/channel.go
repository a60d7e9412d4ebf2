package callgraph

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Channel is a phone's or trunk's leg of a call, or wire between others, such as one half of a local
// pair. Wire is never reported.
type Channel struct {
	ID, Name   string
	Endpoint   string // empty: wire
	Device     string // the DN or external number under which it is reported; empty: wire
	Phone      bool   // Device is the endpoint's own, not the number of an external party
	Preset     bool   // it had a caller ID when it was first seen
	Withheld   bool   // its caller ID must not be presented
	Restricted bool   // the driver has barred it from transferring calls
	Context    string // of its endpoint; empty if it was first seen in a list
	Phase      string // one of the phases, or the PBX's word for another state
	Call       *Call  // nil: it has left its call
	parsed     NameParts
	callerName string
	masked     bool   // the dialplan has replaced its caller ID with another party's
	exten      string // that it dialled
	private    words  // variables whose next value is not call data

	// Set-up.
	Caller    bool     // it called, or the PBX called it first to make a call for it
	Dialled   bool     // the PBX called it
	Answered  bool     // it was called, and took the call
	Abandoned bool     // its dial ended without an answer
	Dialler   *Channel // the channel that called it, until one of the two leaves a bridge
	Pair      *Channel // the other half of a local pair
	Alerts    bool     // the PBX itself calls it, and nothing shows yet that this is to make a call for it
	ringing   bool
	awaits    *Channel // it has picked up, and this local channel has not joined the caller yet
	refusal   string   // the cause with which its party has refused the dial
	failed    string   // the cause with which its dial has failed

	// Bridges.
	Bridge string
	Room   bool // its bridge is a conference room
	place  int  // orders the channels of a bridge
	host   bool // it was in its room before the customer, who is the only external party there
	idle   bool // it waits in a room for the next party

	// Hold, consultation and transfer.
	Held       bool     // its phone holds the call
	Consulting bool     // it is also in another call, which it holds
	Swapped    bool     // it consults, and is back in the call that it consulted from
	resuming   bool     // it is back in a call that it held, and the end of the hold is still to come
	heldPeer   string   // the ID of the only other channel in its bridge when it began to hold
	heldLine   string   // its connected line number then
	successor  *Channel // the transferee that took over its application
	recalls    string   // the call that it transferred to a ringing party
	recalled   bool     // it rings because that transfer failed

	// Queues and the dialplan.
	dialplan   Side   // the tenant whose dialplan it has last run, or that has dialled it
	Queue      string // the device of the queue or route point where it waits
	Visit      *Visit // its stay at that route point
	App        string // the device of the dialplan application that answered it
	taken      bool   // a party that it dialled has answered since it joined the queue
	gaveUp     bool   // its queue has counted it as not answered
	exited     string // the queue that it has left for a reason that is not known yet
	announcing bool   // it has answered for a queue, which has not connected the caller yet
	agent      string // the device of the agent that is busy with it

	// Recording and listening.
	Listens           bool // it is a supervisor's, and hears its call without a bridge
	Tap               Tap
	Records, Recorded *Recording // that it makes, and that is made of it

	// Clearing.
	Hanging   bool // its end was requested
	request   int  // the place of its hangup request in its call; 0: it made none
	leftFirst bool // it left its last bridge while the other party was still in it
	released  bool // its connection was cleared ahead of its hang-up

	// For a PBX whose events can change places: the numbers of the last ones that have changed its hold, and
	// its bridge or queue.
	HoldEvent, MoveEvent int64
	Peers                int64 // how many channels it has been bridged to; 2 if that is not known

	dormant bool // the PBX has restarted, and may still bring it back

	// From lists.
	Listed  bool // it was first seen in a list
	offHold bool // the list showed that no party holds it
	runs    bool // the list showed it in an application that calls no other party
	unsure  bool // only lists have shown it, and they lack some holds
	overdue bool // a list has lacked it before
}

// IsWire reports whether a channel only connects others.
func (c *Channel) IsWire() bool { return c.Device == "" }

// Talks reports whether a party is connected to its call, or holds it.
func (c *Channel) Talks() bool { return !c.IsWire() && (c.Caller || c.Answered) }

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
	} else if !c.IsWire() && !c.Phone && !c.Dialled && c.Device == c.Endpoint && c.Call != nil && c.Call.Part(c.Device) == nil {
		c.Device = g.external(c, s.Number) // the number may arrive after the channel
	}
	if s.Phase != "" && s.Phase != c.Phase {
		c.Phase = strings.Clone(s.Phase)
	}
	if c.isAway() && !c.IsForeign() && !c.Phone {
		return c // another tenant's dialplan may have changed its caller ID
	}
	g.renumber(c, s.Number)
	if g.corrects() && !c.showsOwnNumber(s.Number) {
		c.masked = true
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

// Hold takes the start or the end of a hold. line is the number that the holder's phone shows.
func (g *Graph) Hold(c *Channel, held bool, line string) {
	if !c.InCall() {
		return
	}
	if t := (timer{kind: retrieveTimer, subject: c.ID}); g.runs(t) {
		g.cancel(t.kind, "", c.ID)
		g.Hold(c, false, "")
	}
	c.Held, c.unsure, c.resuming, c.heldPeer = held, false, false, ""
	if members := g.Bridges[c.Bridge]; held && len(members) == 2 && !c.Room {
		c.heldPeer = members[1-slices.Index(members, c)].ID
	}
	if held && !c.Consulting {
		c.heldLine = strings.Clone(line)
	}
	g.update(c.Call, c.Device, detail{})
}

// retrieveWait is how long a hang-up may follow the end of its channel's hold. One thread fires both.
const retrieveWait = 50 * time.Millisecond

// RetrieveSoon takes the end of a hold from a PBX that also reports one just before the holder's hang-up
// or transfer.
func (g *Graph) RetrieveSoon(c *Channel) {
	if t := (timer{kind: retrieveTimer, subject: c.ID}); c.Held && !g.runs(t) {
		g.later(retrieveWait, t)
	}
}

// state returns the channel's ECMA-269 connection state; null if it has no connection to report.
func (c *Channel) state() fsmpb.ConnectionState {
	switch {
	case c.IsWire() || c.released:
		return fsmpb.ConnectionState_NULL
	case c.failed != "":
		return fsmpb.ConnectionState_FAIL
	case c.Held && (c.Caller || c.Answered):
		return fsmpb.ConnectionState_HOLD
	case c.Caller || c.Answered:
		return fsmpb.ConnectionState_CONNECTED
	case !c.ringing:
		return fsmpb.ConnectionState_NULL
	case !c.Call.alone(c), c.Alerts:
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
	for next := []*Channel{c}; len(next) > 0; {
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
		if x == c || x.IsWire() || x.Bridge == "" || x.Hanging || x.awaits != nil {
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
	othersStay := slices.ContainsFunc(c.Call.Channels, func(x *Channel) bool { return x.Room || x.Consulting }) || c.Held
	return othersStay || len(c.Call.Talking("")) > 2 || !g.corrects()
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
		if !x.Withheld || x.IsWire() || device != c.Shown(x.Device) {
			continue
		}
		if !slices.Contains(devices, device) && (x.isExternal() || g.watched(c, device) != "") {
			devices = append(devices, device)
		}
	}
	return devices
}
