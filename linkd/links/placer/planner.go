package placer

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer/budget"
)

const (
	// openingTime is how long a follower may take to open a planned link before it counts as failing.
	openingTime = 5 * time.Second
	// failingMemory is how long a link counts as failing on a follower that no longer tries it. The
	// followers thus take turns at a link that fails for all.
	failingMemory = 30 * time.Second
	// planningWait is how long a survey waits for a new plan. With many switches, a later survey takes it.
	planningWait = 10 * time.Millisecond
)

// planner spreads the followers' standbys over the links, during one term. The term's goroutine
// owns it, and sends its plans with each survey.
type planner struct {
	background *work.Tasks

	last    planInput          // of the latest planning
	pending chan survival.Plan // receives its result; nil: plan is that result
	plan    survival.Plan
	// missing has the planned links that a responding follower did not report as working.
	missing map[survival.Connection]absence
}

type planInput struct {
	layout  *survival.Layout
	present survival.Plan
	failing []survival.Connection
}

// absence counts the surveys in which a link was missing.
type absence struct {
	surveys int
	last    time.Time
}

func (a absence) failing() bool { return a.surveys >= int(openingTime/placement.SurveyEvery) }

// standbys returns the followers' standby links for each switch that has several links and has been
// claimed in this term. Followers keep their previous plan for the others.
func (p *planner) standbys(layout *survival.Layout, c *placement.Cluster) map[string]placement.Standbys {
	if p.missing == nil { // the term's first survey only finds out where the standbys are
		p.missing = make(map[survival.Connection]absence)
		return nil
	}
	in := planInput{layout: layout, present: make(survival.Plan)}
	for _, sw := range in.layout.Switches {
		if _, responds := c.Leader.Report[sw.Name]; !responds {
			p.excuse(sw)
		}
		for _, follower := range c.Others {
			if follower.Report != nil && !slices.Contains(sw.Unfunded, follower.ID) {
				p.observe(&in, sw, follower)
			}
		}
	}
	if !p.update(in) {
		return nil
	}
	all := make(map[string]placement.Standbys)
	for _, sw := range in.layout.Switches {
		all[sw.Name] = make(placement.Standbys)
		for _, follower := range c.Others {
			relieves := func(other placement.Member) bool { return other.ID != follower.ID && p.covers(other, sw.Name) }
			all[sw.Name][follower.ID] = placement.Standby{
				Links:    sw.StandbyLinks(p.plan, follower.ID),
				Relieved: slices.ContainsFunc(c.Others, relieves),
			}
		}
	}
	return all
}

// update plans again if the input has changed, and reports whether the plan is that of this input.
func (p *planner) update(in planInput) bool {
	if p.pending == nil && !reflect.DeepEqual(in, p.last) {
		result := make(chan survival.Plan, 1)
		p.last, p.pending = in, result
		p.background.Go(func() { result <- in.layout.Spread(in.present, in.failing) })
	}
	if p.pending == nil {
		return true
	}
	select {
	case p.plan = <-p.pending:
		p.pending = nil
		return reflect.DeepEqual(in, p.last)
	case <-time.After(planningWait):
		return false
	}
}

// covers reports whether a voter has all monitors on its planned link, and needs no other.
func (p *planner) covers(m placement.Member, sw string) bool {
	path := m.Report[sw]
	planned := []string{p.plan[survival.Slot{Switch: sw, Node: m.ID}]}
	return m.Voter && slices.Equal(path.Links, planned) && path.Standby > 0 && !path.Limited
}

// layoutToPlan returns the members, and the switches that need a plan with this node's connections.
func (t *term) layoutToPlan(c *placement.Cluster, links Links) *survival.Layout {
	layout := &survival.Layout{Leader: t.o.NodeID}
	for _, n := range append([]placement.Member{c.Leader}, c.Others...) {
		layout.Nodes = append(layout.Nodes, survival.Node{ID: n.ID, Site: n.Site, Voter: n.Voter, Drained: n.Drained, Up: n.Report != nil})
	}
	v := t.o.Local.View()
	for _, sw := range survival.Configured(v).Switches {
		stored, _ := v.Switch(sw.Name)
		claimed, _ := v.Link(stored.Link)
		inUse, configured := links[stored.Link]
		if len(sw.Links) == 1 || sw.SeparateServers || claimed.GetTerm() != t.number || !configured {
			continue
		}
		sw.Active = survival.Connection{Node: layout.Leader, Link: stored.Link, Via: inUse.Via}
		sw.Standbys = plannedSpares(sw, inUse.Spares)
		for _, n := range c.Others {
			if budget.Applies(stored) && !slices.Contains(stored.Trial.Allowed, n.ID) {
				sw.Unfunded = append(sw.Unfunded, n.ID)
			}
		}
		layout.Switches = append(layout.Switches, sw)
	}
	return layout
}

// plannedSpares returns the leader's spares when all links work.
func plannedSpares(sw survival.Switch, count int) (spares []survival.Connection) {
	if sw.OneStandbyPerNode {
		return nil
	}
	for _, link := range sw.Links {
		if link.Name != sw.Active.Link && len(spares) < count {
			spares = append(spares, survival.Connection{Node: sw.Active.Node, Link: link.Name})
		}
	}
	return spares
}

// observe adds a follower's report about one switch to the input.
func (p *planner) observe(in *planInput, sw survival.Switch, follower placement.Member) {
	working := follower.Report[sw.Name].Links
	slot := survival.Slot{Switch: sw.Name, Node: follower.ID}
	planned := p.plan[slot]
	switch {
	case planned != "":
		in.present[slot] = planned
	case len(working) == 0 || slices.Contains(working, sw.Active.Link): // without a plan, it opens that link
		in.present[slot] = sw.Active.Link
	default:
		in.present[slot] = working[0]
	}
	in.failing = append(in.failing, p.failingLinks(sw, follower.ID, planned, working)...)
}

// excuse forgets the recent absences of a switch's links, because the switch itself is slow or down. Moving
// standbys would only add to its load.
func (p *planner) excuse(sw survival.Switch) {
	maps.DeleteFunc(p.missing, func(c survival.Connection, a absence) bool {
		return !a.failing() && slices.ContainsFunc(sw.Links, func(l survival.Link) bool { return l.Name == c.Link })
	})
}

// failingLinks takes a follower's working links, and returns those that it has lately failed to open.
func (p *planner) failingLinks(sw survival.Switch, node, planned string, working []string) (failing []survival.Connection) {
	now := time.Now()
	for _, link := range sw.Links {
		key := survival.Connection{Node: node, Link: link.Name}
		missing := p.missing[key]
		if now.Sub(missing.last) > failingMemory {
			missing = absence{}
		}
		switch {
		case slices.Contains(working, link.Name):
			delete(p.missing, key)
			continue
		case link.Name == planned || len(working) == 0:
			missing = absence{missing.surveys + 1, now}
			p.missing[key] = missing
		}
		if missing.failing() {
			failing = append(failing, key)
		}
	}
	return failing
}
