package callgraph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Listing builds a graph from a PBX's lists, without facts. Lists do not show every relation, so the driver
// infers them. It adds the channels first, then their relations and details, and calls finish last.
type Listing struct {
	g      *Graph
	linked map[string]string // row.linked, by channel ID
	logins map[string]bool
}

// List starts a listing on an empty graph.
func (g *Graph) List() *Listing {
	return &Listing{g: g, linked: make(map[string]string), logins: make(map[string]bool)}
}

// Row is a channel in a list.
type Row struct {
	Sighting
	Linked                             string // the ID of its call's first channel, as far as the PBX knows
	Exten                              string // that it dialled
	Bridge                             Bridge
	Dialplan                           Side // that it runs
	Caller, Dialled, Ringing, Answered bool
	Runs                               bool // an application that calls no other party
	Held                               bool // its phone holds the call; see Dialect.ListsHolds
	OffHold                            bool // no party holds it
	Login                              bool // an agent's that stays off hook between calls
}

// Add adds a channel.
func (l *Listing) Add(r Row) *Channel {
	c := l.g.See(r.Sighting)
	l.g.learn(c)
	l.linked[c.ID], l.logins[c.ID] = r.Linked, r.Login
	if r.Login {
		l.g.markLoginLine(c)
	}
	c.origin = stateIf(r.Dialled, dialledOut)
	c.standing = standingOf(r.Caller, r.Answered)
	c.alerting = stateIf(r.Ringing, ringing)
	c.exten = Address(r.Exten)
	c.hold = stateIf(r.Held, holdsCall)
	c.evidence = evidenceOf(r, l.g.Dialect)
	c.dialplan = cmp.Or(r.Dialplan, c.dialplan)
	if r.Bridge.ID != "" && !r.Bridge.holds() {
		l.g.addToBridge(c, r.Bridge.ID)
	}
	c.bridgeKind = stateIf(r.Bridge.Kind == RoomBridge, RoomBridge)
	return c
}

// Queued puts a channel into a queue.
func (l *Listing) Queued(c *Channel, queue string) {
	l.g.setQueue(c, l.g.QueueDevice(c, strings.Clone(queue)))
}

// Serves makes the agent at a device busy with a channel's call.
func (l *Listing) Serves(c *Channel, device string) { l.g.serves(c, device) }

// Bridged joins a channel with the others in its bridge. held means that one of those holds it.
func (l *Listing) Bridged(c *Channel, held bool) {
	for _, x := range l.g.Bridges[c.Bridge] {
		l.g.join(c, x)
		if held && x != c && !x.IsWire() {
			x.hold = holdsCall
		}
	}
}

// DialledBy joins a channel with the one that calls it. by is nil if that is unknown.
func (l *Listing) DialledBy(c, by *Channel) {
	if c.Dialler = by; by != nil {
		l.g.join(c, by)
	}
}

// Originated notes that the PBX calls a channel to make a call for it.
func (l *Listing) Originated(c *Channel) { c.Call.clicked = true }

// Consults notes that a channel holds the call of another while it is in a second one. swapped means that
// the held call is the consultation.
func (l *Listing) Consults(c, held *Channel, swapped bool) {
	l.g.addPart(held.Call, &Part{Device: c.Device, State: fsmpb.ConnectionState_HOLD, kept: true})
	l.g.startConsulting(c)
	if swapped {
		c.consultation = backInFirstCall
	} else {
		c.becomeCaller()
	}
	if l.g.Dialect.ListsHolds {
		c.heldPeer = held.ID
	}
}

// Screen finds the parties that have picked up but not confirmed, once all dials are known. prompted are
// those that the list shows as such. A queue has no confirmation of its own.
func (l *Listing) Screen(prompted []string) {
	g := l.g
	for _, id := range prompted {
		g.Channels[id].retractAnswer()
		g.Channels[id].alerting = ringing
	}
	for _, local := range g.Channels {
		if local.Pair == nil || local.Dialler == nil || local.Dialler.Queue != "" || local.Bridge != "" {
			continue
		}
		local.retractAnswer()
		for _, x := range g.Bridges[local.Pair.Bridge] {
			if !x.IsWire() && x.WasDialled() {
				x.retractAnswer()
				x.alerting, x.awaits = ringing, local
			}
		}
	}
}

// Visits puts a channel at the route point of its last step.
func (l *Listing) Visits(c *Channel, s Step) {
	l.g.setQueue(c, l.g.QueueDevice(c, s.Point))
	c.Visit = s.newVisit()
	if s.State == StepPlaying {
		c.Visit.Playing = s.Detail
	}
}

// Listens joins a supervisor's channel with the one that it listens to.
func (l *Listing) Listens(c, target *Channel) {
	l.g.startTap(c, target)
	c.hearing, c.standing = hearsByTap, answeringParty
	l.g.join(c, target)
}

// Data takes the attached data on a channel. The caller's values precede those of other channels. In a
// call between tenants, a list does not show who has set a value.
func (l *Listing) Data(c *Channel, valueOf func(variable string) string) {
	if slices.ContainsFunc(c.Call.Channels, (*Channel).IsShared) {
		l.g.DisownData(c, valueOf)
		return
	}
	for _, name := range l.g.Variables {
		if value := valueOf(name); value != "" && (c.Call.Variables[name] == "" || c.IsCaller() && !c.IsWire() && !c.IsConsulting()) {
			c.Call.setVariable(name, value)
		}
	}
	c.Call.unsent = nil // the state has them, or later ones
}

// Finish names the calls, and derives their connections. idle are the channels in an agentBridge.
func (l *Listing) Finish(idle []*Channel, known Known) {
	g := l.g
	for _, c := range g.Calls {
		c.guessSides()
		for _, x := range slices.Backward(g.sortedByAge(slices.Clone(c.Channels))) {
			if x.Talks() && x.collides(c) {
				x.Device = x.distinct()
			}
		}
	}
	for _, c := range idle {
		g.agentWaits(c)
	}
	g.name(l.linked, l.logins, known.indexed())
	for _, c := range g.Calls {
		g.refresh(c, detail{})
		for _, x := range c.Channels {
			g.update(c, x.Queue, detail{})
		}
		if c.isHidden() && slices.ContainsFunc(c.Channels, (*Channel).isGuest) {
			g.admit(c, "")
			g.begin(c)
		}
	}
	g.settleBoundaries()
}

// guessSides completes a listed call between tenants. An external party is foreign if the lists do not show
// who has dialled it, and an own caller precedes a foreign one.
func (c *Call) guessSides() {
	if !slices.ContainsFunc(c.Channels, (*Channel).isAway) {
		return
	}
	for _, x := range c.Channels {
		if x.isExternal() && x.dialplan == NoSide {
			x.Device, x.dialplan = foreignDevice(x.Device), ForeignSide
		}
	}
	if x := c.Find(func(x *Channel) bool { return x.IsCaller() && !x.IsForeign() }); x != nil {
		c.Calling, c.Called = x.Device, x.exten
	}
}
