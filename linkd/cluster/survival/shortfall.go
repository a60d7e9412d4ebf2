package survival

import "slices"

// Shortfall returns a loss that would lose events now, but would not if every node, link and standby
// worked. It reports false if there is none. Drained nodes and disabled links count as configured so.
func (l *Layout) Shortfall() (Outcome, bool) {
	if len(l.Nodes) < 2 {
		return Outcome{}, false
	}
	switches := slices.DeleteFunc(slices.Clone(l.Switches), func(sw Switch) bool { return !sw.expectsStandby() })
	all := l.with(switches...)
	intact := all.intact()
	intact.standByEverywhere()
	for _, n := range l.Nodes {
		o := all.After(OfNode(n.ID))
		if len(o.Gaps) > 0 && intact.After(o.Loss).Survived() {
			return o, true
		}
	}
	for _, sw := range switches {
		if sw.Budget > 0 { // it may not reach to a standby at each site
			continue
		}
		if o, short := l.with(sw).planShortfall(); short {
			return o, true
		}
	}
	return Outcome{}, false
}

// expectsStandby reports whether a switch is in service, and its settings let a follower cover it.
func (sw *Switch) expectsStandby() bool {
	ruledOut := sw.Recovery == NoRecovery || sw.Island != "" || sw.Budget == 1
	return sw.Active.Node != "" && !ruledOut
}

// planShortfall is Shortfall for the links and sites of a layout with one switch. Equally good plans
// survive different losses, so the layout falls short only if it survives fewer than the best plan.
func (l *Layout) planShortfall() (Outcome, bool) {
	exposed := l.exposed()
	if len(exposed) == 0 {
		return Outcome{}, false
	}
	best := l.intact()
	if l.Switches[0].SeparateServers {
		best.standByEverywhere()
	} else {
		best = best.planned(best.Spread(nil, nil), nil)
	}
	unavoidable := best.exposed()
	if len(exposed) <= len(unavoidable) {
		return Outcome{}, false
	}
	avoidable := slices.DeleteFunc(exposed, func(o Outcome) bool {
		return slices.ContainsFunc(unavoidable, func(u Outcome) bool { return u.Kind == o.Kind && u.Name == o.Name })
	})
	return avoidable[0], true
}

// exposed lists the losses that would cause a gap.
func (l *Layout) exposed() []Outcome {
	return slices.DeleteFunc(l.Assess(), func(o Outcome) bool { return len(o.Gaps) == 0 })
}

// with returns the layout of the same nodes and only some switches.
func (l *Layout) with(switches ...Switch) *Layout {
	return &Layout{Leader: l.Leader, Nodes: l.Nodes, Switches: switches}
}

// intact returns the layout without its faults, and without standbys.
func (l *Layout) intact() *Layout {
	out := &Layout{Leader: l.Leader}
	for _, n := range l.Nodes {
		out.Nodes = append(out.Nodes, Node{ID: n.ID, Site: n.Site, Voter: n.Voter, Drained: n.Drained, Up: true})
	}
	for _, sw := range l.Switches {
		sw.Active.Via = ""
		sw.Standbys = nil
		if sw.SeparateServers {
			sw.Servers = sw.connectionsOf(l.Leader)
		}
		out.Switches = append(out.Switches, sw)
	}
	return out
}

// standByEverywhere gives each follower a complete standby on each link.
func (l *Layout) standByEverywhere() {
	for i := range l.Switches {
		sw := &l.Switches[i]
		for _, slot := range l.slots(*sw) {
			sw.Standbys = append(sw.Standbys, sw.connectionsOf(slot.Node)...)
		}
	}
}

// connectionsOf returns a connection of a node on each link.
func (sw *Switch) connectionsOf(node string) (all []Connection) {
	for _, link := range sw.Links {
		all = append(all, Connection{Node: node, Link: link.Name})
	}
	return all
}
