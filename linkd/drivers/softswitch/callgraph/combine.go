package callgraph

import (
	"maps"
	"slices"
)

// A graph that was loaded from lists takes the calls of one that is known from events, except where
// the lists contradict them.

// groups is a disjoint-set forest of channel IDs.
type groups map[string]string

func (s groups) root(id string) string {
	parent, ok := s[id]
	if !ok {
		return id
	}
	s[id] = s.root(parent)
	return s[id]
}

// link groups the channels of a graph that refer to each other.
func (s groups) link(g *Graph) {
	for id, c := range g.Channels {
		related := []*Channel{c.Pair, c.Dialler, c.successor, c.awaits, c.counterpart, c.Tap.Target}
		for _, list := range [][]*Channel{c.Call.Members(), g.HeldCall(c).Members(), g.Calls[c.recalls].Members(), g.Bridges[c.Bridge]} {
			related = append(related, list[:min(1, len(list))]...)
		}
		for _, x := range related {
			if x != nil && s.root(x.ID) != s.root(id) {
				s[s.root(x.ID)] = s.root(id)
			}
		}
	}
}

// Confirmed returns a predicate for the channels whose whole group g has as known has it.
func (g *Graph) Confirmed(known *Graph) func(id string) bool {
	s := make(groups)
	s.link(g)
	s.link(known)
	agrees := make(map[string]bool) // by root
	for _, from := range []*Graph{g, known} {
		for id, x := range from.Channels {
			if from.mayBeUnlisted(x) || x.isBeyond() && known.Channels[id] == nil {
				continue
			}
			c, d := known.Channels[id], g.Channels[id]
			others, seen := agrees[s.root(id)]
			agrees[s.root(id)] = (others || !seen) && c != nil && (d == nil && c.presence == dormant || d != nil && c.confirmedBy(d) && c.Visit.same(d.Visit))
		}
	}
	return func(id string) bool { return agrees[s.root(id)] }
}

// takeCalls replaces the channels for which takes is true, with their calls and timers, by those of
// known. It takes the agents' wrap-up times too.
func (g *Graph) takeCalls(known *Graph, takes func(id string) bool) {
	for id, c := range g.Channels {
		if takes(id) {
			g.discard(c)
		}
	}
	displaced := g.Calls
	maps.DeleteFunc(displaced, func(_ string, c *Call) bool { return len(c.Channels) == 0 })
	g.Calls = make(map[string]*Call)
	for id, c := range known.Channels {
		if takes(id) {
			g.insert(c, known)
		}
	}
	for _, c := range displaced {
		for g.Calls[c.Name] != nil {
			c.Name += "'"
		}
		g.Calls[c.Name] = c
	}
	g.reindex()
	g.takeTimers(known, takes)
	g.changed = nil
	g.Silently(g.ReviewAgents)
}

// TakeConfirmedCalls replaces the calls of a graph from lists by those of known, where they agree.
func (g *Graph) TakeConfirmedCalls(known *Graph) { g.takeCalls(known, g.Confirmed(known)) }

// TakeCallsOf replaces the groups of some channels by those of known.
func (g *Graph) TakeCallsOf(known *Graph, ids []string) {
	s := make(groups)
	s.link(g)
	s.link(known)
	roots := make(map[string]bool)
	for _, id := range ids {
		roots[s.root(id)] = true
	}
	g.takeCalls(known, func(id string) bool { return roots[s.root(id)] })
}

// TakeListedCalls is takeCalls for a graph that may be ahead of known, without the events to replay.
// It takes only the confirmed groups that began before its lists, and keeps its other timers.
func (g *Graph) TakeListedCalls(known *Graph) {
	s := make(groups)
	s.link(g)
	s.link(known)
	listed := make(map[string]bool) // by root
	for id, c := range g.Channels {
		listed[s.root(id)] = listed[s.root(id)] || c.IsListed()
	}
	confirmed := g.Confirmed(known)
	takes := func(id string) bool { return listed[s.root(id)] && confirmed(id) }
	known.due, known.stale = slices.DeleteFunc(known.due, func(t timer) bool { return !takes(t.subject) }), nil
	for _, t := range g.due {
		if !takes(t.subject) {
			known.due = append(known.due, t)
		}
	}
	g.takeCalls(known, takes)
}

// discardGroups removes some channels and all that are grouped with them.
func (g *Graph) discardGroups(channels []*Channel) {
	s := make(groups)
	s.link(g)
	roots := make(map[string]bool)
	for _, c := range channels {
		roots[s.root(c.ID)] = true
	}
	for id, c := range g.Channels {
		if roots[s.root(id)] {
			g.discard(c)
		}
	}
	g.reindex()
}

func (g *Graph) discard(c *Channel) {
	delete(g.Channels, c.ID)
	delete(g.Taps, c.ID)
	delete(g.Bridges, c.Bridge)
	if c.Call != nil {
		delete(g.Calls, c.Call.Name)
	}
}

func (g *Graph) insert(c *Channel, from *Graph) {
	g.Channels[c.ID] = c
	if c.Tap.Target != nil {
		g.Taps[c.ID] = c
	}
	if c.Bridge != "" {
		g.Bridges[c.Bridge] = from.Bridges[c.Bridge]
	}
	if c.Call != nil {
		g.Calls[c.Call.Name] = c.Call
	}
}

// takeTimers also derives the agents' calls and wrap-up times again. The timer of a live channel comes
// from the same graph as the channel.
func (g *Graph) takeTimers(known *Graph, takes func(id string) bool) {
	isOwn := func(t timer) bool { return g.Channels[t.subject] != nil && !takes(t.subject) }
	own := slices.DeleteFunc(g.due, func(t timer) bool { return !isOwn(t) })
	g.due = nil
	for _, a := range g.Agents {
		a.wrapsUp = 0
		clear(a.busy)
	}
	for id, c := range g.Channels {
		if a := g.Agents[c.agent]; a != nil {
			a.busy[id] = true
		}
	}
	scheduled := make(map[timer]bool)
	for _, t := range g.stale {
		scheduled[t] = true
	}
	for _, t := range slices.Concat(own, slices.DeleteFunc(slices.Clone(known.due), isOwn), known.stale) {
		if !scheduled[t] {
			scheduled[t] = true
			g.schedule(t)
		}
	}
}

// takeRetrievals ends the holds of a checkpoint that the lists deny: the holder is with the party that it
// held or consulted, and that party is not held. Any other party may have replaced the held one.
func (g *Graph) takeRetrievals(known *Graph) {
	for id, o := range known.Channels {
		c := g.Channels[id]
		if !o.IsHeld() || c == nil || c.IsHeld() || c.Bridge == "" {
			continue
		}
		deniesHold := func(peer *Channel) bool {
			wasConsulted := o.consulted(known.Channels[peer.ID])
			return peer.peerHold == listedOffHold && (peer.ID == o.heldPeer || wasConsulted)
		}
		if slices.ContainsFunc(g.Bridges[c.Bridge], deniesHold) {
			o.hold, c.ownHold = notHolding, holdKnown
			known.update(o.Call, o.Device, detail{})
		}
	}
}

// consulted reports whether a channel, which may be nil, is in another call with c's phone.
func (c *Channel) consulted(peer *Channel) bool {
	return peer.InCall() && peer.Call != c.Call && peer.Call.Find(func(x *Channel) bool { return x.Device == c.Device }) != nil
}
