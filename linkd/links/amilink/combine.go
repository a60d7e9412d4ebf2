package amilink

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A picture that was drawn from lists takes the calls of one that is known from events, except where
// the lists contradict them.

// silently changes the picture without facts.
func (p *picture) silently(change func()) {
	tell := p.tell
	p.tell = func(*fsmpb.Fact) {}
	defer func() { p.tell = tell }()
	change()
}

// groups is a disjoint-set forest of channel IDs.
type groups map[string]string

func (g groups) root(id string) string {
	parent, ok := g[id]
	if !ok {
		return id
	}
	g[id] = g.root(parent)
	return g[id]
}

// link groups the channels of a picture that refer to each other.
func (g groups) link(p *picture) {
	for id, c := range p.channels {
		related := []*channel{c.pair, c.dialler, c.successor, c.awaits, c.tap.target}
		for _, list := range [][]*channel{c.call.members(), p.held(c).members(), p.calls[c.recalls].members(), p.bridges[c.bridge]} {
			related = append(related, list[:min(1, len(list))]...)
		}
		for _, x := range related {
			if x != nil && g.root(x.id) != g.root(id) {
				g[g.root(x.id)] = g.root(id)
			}
		}
	}
}

// confirmed returns a predicate for the channels whose whole group p has as known has it.
func (p *picture) confirmed(known *picture) func(id string) bool {
	g := make(groups)
	g.link(p)
	g.link(known)
	agrees := make(map[string]bool) // by root
	for _, from := range []*picture{p, known} {
		for id, x := range from.channels {
			if from.mayBeUnlisted(x) {
				continue
			}
			c, d := known.channels[id], p.channels[id]
			others, seen := agrees[g.root(id)]
			agrees[g.root(id)] = (others || !seen) && c != nil && d != nil && c.confirmedBy(d) && c.visit.same(d.visit)
		}
	}
	return func(id string) bool { return agrees[g.root(id)] }
}

// takeCalls replaces the channels for which takes is true, with their calls and timers, by those of
// known. It takes the agents' wrap-up times too.
func (p *picture) takeCalls(known *picture, takes func(id string) bool) {
	for id, c := range p.channels {
		if takes(id) {
			p.discard(c)
		}
	}
	displaced := p.calls
	maps.DeleteFunc(displaced, func(_ string, c *call) bool { return len(c.channels) == 0 })
	p.calls = make(map[string]*call)
	for id, c := range known.channels {
		if takes(id) {
			p.insert(c, known)
		}
	}
	for _, c := range displaced {
		for p.calls[c.name] != nil {
			c.name += "'"
		}
		p.calls[c.name] = c
	}
	p.takeTimers(known, takes)
	p.changed = nil
	p.silently(func() {
		for device := range p.agents {
			p.agentChanged(device)
		}
	})
}

// takeListedCalls is takeCalls for a picture that may be ahead of known, without the events to replay.
// It takes only the confirmed groups that began before its lists, and keeps its other timers.
func (p *picture) takeListedCalls(known *picture) {
	g := make(groups)
	g.link(p)
	g.link(known)
	listed := make(map[string]bool) // by root
	for id, c := range p.channels {
		listed[g.root(id)] = listed[g.root(id)] || c.listed
	}
	confirmed := p.confirmed(known)
	takes := func(id string) bool { return listed[g.root(id)] && confirmed(id) }
	known.due, known.stale = slices.DeleteFunc(known.due, func(t timer) bool { return !takes(t.subject) }), nil
	for _, t := range p.due {
		if !takes(t.subject) {
			known.due = append(known.due, t)
		}
	}
	p.takeCalls(known, takes)
}

// discardGroups removes some channels and all that are grouped with them.
func (p *picture) discardGroups(channels []*channel) {
	g := make(groups)
	g.link(p)
	roots := make(map[string]bool)
	for _, c := range channels {
		roots[g.root(c.id)] = true
	}
	for id, c := range p.channels {
		if roots[g.root(id)] {
			p.discard(c)
		}
	}
}

func (p *picture) discard(c *channel) {
	delete(p.channels, c.id)
	delete(p.taps, c.id)
	delete(p.bridges, c.bridge)
	if c.call != nil {
		delete(p.calls, c.call.name)
	}
}

func (p *picture) insert(c *channel, from *picture) {
	p.channels[c.id] = c
	if c.tap.target != nil {
		p.taps[c.id] = c
	}
	if c.bridge != "" {
		p.bridges[c.bridge] = from.bridges[c.bridge]
	}
	if c.call != nil {
		p.calls[c.call.name] = c.call
	}
}

// takeTimers also derives the agents' calls and wrap-up times again. The timer of a live channel comes
// from the same picture as the channel.
func (p *picture) takeTimers(known *picture, takes func(id string) bool) {
	isOwn := func(t timer) bool { return p.channels[t.subject] != nil && !takes(t.subject) }
	own := slices.DeleteFunc(p.due, func(t timer) bool { return !isOwn(t) })
	p.due = nil
	for _, a := range p.agents {
		a.wrapsUp = 0
		clear(a.busy)
	}
	for id, c := range p.channels {
		if a := p.agents[c.agent]; a != nil {
			a.busy[id] = true
		}
	}
	for _, t := range slices.Concat(own, slices.DeleteFunc(slices.Clone(known.due), isOwn), known.stale) {
		if !slices.Contains(*p.queueOf(t), t) {
			p.schedule(t)
		}
	}
}

// takeRetrievals ends the holds of a checkpoint that the lists deny: the party that was held is still
// there, and is not held.
func (p *picture) takeRetrievals(known *picture) {
	for id, o := range known.channels {
		c, peer := p.channels[id], p.channels[o.heldPeer]
		if o.held && c != nil && !c.held && peer != nil && peer.offHold && c.bridge != "" && peer.bridge == c.bridge {
			o.held, c.unsure = false, false
			known.update(o.call, o.device, why{})
		}
	}
}
