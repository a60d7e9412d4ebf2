package survival

import (
	"maps"
	"slices"
)

// Slot is one follower's standby for one switch.
type Slot struct{ Switch, Node string }

// Plan has the link of each slot. A follower that is given the active link stands by on all of
// Switch.Usual.
type Plan map[Slot]string

// Usual lists the links on which a follower stands by unless it is needed elsewhere: the active link,
// and its equals if it has the highest priority.
func (sw *Switch) Usual() (names []string) {
	for _, link := range sw.Links {
		if link.Priority == sw.Links[0].Priority {
			names = append(names, link.Name)
		}
	}
	if slices.Contains(names, sw.Active.Link) && !sw.OneStandbyPerNode {
		return names
	}
	return []string{sw.Active.Link}
}

// StandbyLinks lists the links on which a plan has a follower stand by.
func (sw *Switch) StandbyLinks(p Plan, node string) []string {
	usual := sw.Usual()
	if link := p[Slot{sw.Name, node}]; !slices.Contains(usual, link) {
		return []string{link}
	}
	return usual
}

// choices lists the links that a plan may give to a follower.
func (sw *Switch) choices() []string {
	names := []string{sw.Active.Link}
	if sw.Recovery != FromStandby || sw.Island != "" {
		return names
	}
	for _, link := range sw.Links {
		if !slices.Contains(sw.Usual(), link.Name) {
			names = append(names, link.Name)
		}
	}
	return names
}

// Spread plans the followers' standbys, so that the cluster survives as many losses as possible. The
// layout's standbys are only the leader's spares. present has the followers that already stand by, and
// failing the connections that have lately failed to open.
//
// It starts from the present plan, and changes one switch at a time while that lowers the cost.
func (l *Layout) Spread(present Plan, failing []Connection) Plan {
	plan := make(Plan)
	for _, sw := range l.Switches {
		for _, slot := range l.slots(sw) {
			plan[slot] = sw.Active.Link
			if slices.Contains(sw.choices(), present[slot]) {
				plan[slot] = present[slot]
			}
		}
	}
	lowest := l.cost(plan, present, failing)
	for before := Plan(nil); !maps.Equal(plan, before); {
		before = plan
		for _, sw := range l.Switches {
			for _, other := range l.neighbours(plan, sw) {
				if cost := l.cost(other, present, failing); slices.Compare(cost, lowest) < 0 {
					plan, lowest = other, cost
				}
			}
		}
	}
	return plan
}

// slots lists a switch's slots in the order in which they leave the active link. The first follower
// comes last, because it wins an election between equals.
func (l *Layout) slots(sw Switch) (slots []Slot) {
	for _, n := range slices.Backward(l.Nodes) {
		if n.ID != l.Leader && !slices.Contains(sw.Unfunded, n.ID) {
			slots = append(slots, Slot{sw.Name, n.ID})
		}
	}
	return slots
}

// neighbours lists the plans in which one follower of a switch has moved, or two have swapped their links.
func (l *Layout) neighbours(p Plan, sw Switch) (plans []Plan) {
	slots := l.slots(sw)
	for i, slot := range slots {
		for _, link := range sw.choices() {
			if link != p[slot] {
				moved := maps.Clone(p)
				moved[slot] = link
				plans = append(plans, moved)
			}
		}
		for _, other := range slots[:i] {
			if p[other] != p[slot] {
				swapped := maps.Clone(p)
				swapped[slot], swapped[other] = p[other], p[slot]
				plans = append(plans, swapped)
			}
		}
	}
	return plans
}

// cost ranks a plan by these criteria, in order:
//
//  1. The gaps that losses would cause now.
//  2. Those that they would cause with all nodes and links back, so that a failing link is retried.
//  3. The standbys away from the active link, whose call IDs the state has.
//  4. The standbys that must move, and start all their monitors again.
//  5. The standbys on a link at another site.
func (l *Layout) cost(p, present Plan, failing []Connection) []int {
	repaired := l.planned(p, nil)
	for i := range repaired.Nodes {
		repaired.Nodes[i].Up = true
	}
	var away, moved, remote int
	for _, sw := range l.Switches {
		for _, slot := range l.slots(sw) {
			if p[slot] != sw.Active.Link {
				away++
			}
			if present[slot] != "" && present[slot] != p[slot] {
				moved++
			}
			site := l.Node(slot.Node).Site
			if !slices.ContainsFunc(sw.Links, func(link Link) bool { return link.Name == p[slot] && link.Site == site }) {
				remote++
			}
		}
	}
	return []int{l.planned(p, failing).exposure(), repaired.exposure(), away, moved, remote}
}

// planned returns the layout in which the followers have carried out a plan.
func (l *Layout) planned(p Plan, failing []Connection) *Layout {
	out := &Layout{Leader: l.Leader, Nodes: slices.Clone(l.Nodes)}
	for _, sw := range l.Switches {
		sw.Standbys = slices.Clone(sw.Standbys)
		for _, slot := range l.slots(sw) {
			links := sw.StandbyLinks(p, slot.Node)
			if slices.Contains(failing, Connection{Node: slot.Node, Link: p[slot]}) {
				links = sw.Usual() // the follower falls back on them
			}
			for _, link := range links {
				if c := (Connection{Node: slot.Node, Link: link}); !slices.Contains(failing, c) {
					sw.Standbys = append(sw.Standbys, c)
				}
			}
		}
		out.Switches = append(out.Switches, sw)
	}
	return out
}

// exposure weighs the gaps of all losses. The leader may share its fate with its active links whatever
// sites they name, so that loss counts too, but for less.
func (l *Layout) exposure() (weight int) {
	for _, o := range l.Assess() {
		weight += 2 * len(o.Gaps)
	}
	together := OfNode(l.Leader)
	for _, sw := range l.Switches {
		together.Links = append(together.Links, sw.Active.Link)
	}
	return weight + len(l.After(together).Gaps)
}
