package survival

import (
	"cmp"
	"slices"
)

// Kind is the kind of a loss.
type Kind string

// The kinds. Their values appear in the API and in metrics.
const (
	NodeLoss Kind = "node"
	LinkLoss Kind = "link"
	SiteLoss Kind = "site"
)

// Loss is one failure, with the nodes and links that it takes down.
type Loss struct {
	Kind         Kind
	Name         string
	Nodes, Links []string
	// Assumed lists those of Links that name no site, and are only assumed to be at the lost one.
	Assumed []string
}

// OfNode returns the loss of one node.
func OfNode(id string) Loss { return Loss{Kind: NodeLoss, Name: id, Nodes: []string{id}} }

// spares reports whether a connection outlives the loss.
func (loss Loss) spares(c Connection) bool {
	if slices.Contains(loss.Nodes, c.Node) || slices.Contains(loss.Nodes, c.Via) {
		return false
	}
	return c.Node != "" && !slices.Contains(loss.Links, c.Link)
}

// Outcome is the state of the cluster after a loss.
type Outcome struct {
	Loss
	Quorum bool
	// Gaps has the switches that would lose events under the best next leader. Without a quorum, it has all.
	Gaps []Gap

	// Only Assess sets the remaining fields.

	// WithoutLogin lists the nodes that could succeed a lost leader, but lack a working password.
	WithoutLogin []string
	// Stranded lists the clients that would have no listener.
	Stranded []Client
	// CutOffEdges lists the edges that would reach no voter.
	CutOffEdges []string
}

// Gap is a loss of events on one switch.
type Gap struct {
	Switch string
	// Devices counts the affected devices. It is 0 only if the switch has no monitored device yet.
	Devices int
}

// Survived reports whether the loss would change nothing.
func (o Outcome) Survived() bool {
	return o.Quorum && len(o.Gaps)+len(o.WithoutLogin)+len(o.Stranded)+len(o.CutOffEdges) == 0
}

// Devices counts the devices that would have a gap.
func (o Outcome) Devices() int { return devices(o.Gaps) }

func devices(gaps []Gap) (n int) {
	for _, g := range gaps {
		n += g.Devices
	}
	return n
}

// compareGaps orders the better of two results first.
func compareGaps(a, b []Gap) int {
	return cmp.Or(cmp.Compare(devices(a), devices(b)), cmp.Compare(len(a), len(b)))
}

// After returns the outcome of a loss. One node leads all switches, and placement moves leadership
// to the node whose standbys leave the smallest gaps.
func (l *Layout) After(loss Loss) Outcome { return l.afterAmong(loss, Node.works) }

// HasVoters reports whether a quorum would respond after a loss, even if some of it must first catch up.
func (l *Layout) HasVoters(loss Loss) bool {
	return l.afterAmong(loss, func(n Node) bool { return n.Up }).Quorum
}

// delaying returns the slow nodes without which the cluster would not survive a loss that it survives.
func (l *Layout) delaying(loss Loss) (slow []Node) {
	for _, n := range l.Nodes {
		if n.Voter && n.works() && !n.prompt() && !slices.Contains(loss.Nodes, n.ID) {
			slow = append(slow, n)
		}
	}
	if len(slow) == 0 || l.afterAmong(loss, Node.prompt).Survived() {
		return nil
	}
	return slow
}

// afterAmong is After, given which nodes count.
func (l *Layout) afterAmong(loss Loss, counts func(Node) bool) Outcome {
	o := Outcome{Loss: loss}
	for _, sw := range l.Switches {
		o.Gaps = append(o.Gaps, Gap{Switch: sw.Name, Devices: sw.Devices})
	}
	for _, n := range l.Nodes {
		if !l.hasQuorum(n, loss, counts) {
			continue
		}
		o.Quorum = true
		if n.Drained && n.ID != l.Leader {
			continue
		}
		gaps := l.gapsUnder(n.ID, loss)
		if compareGaps(gaps, o.Gaps) < 0 {
			o.Gaps = gaps
		}
	}
	return o
}

// hasQuorum reports whether a node could be elected after a loss.
func (l *Layout) hasQuorum(candidate Node, loss Loss, counts func(Node) bool) bool {
	votes := func(n Node) bool { return n.Voter && counts(n) && !slices.Contains(loss.Nodes, n.ID) }
	surplus := 0
	for _, n := range l.Nodes {
		switch {
		case votes(n) && !slices.Contains(candidate.Unreached, n.ID):
			surplus++
		case n.Voter:
			surplus--
		}
	}
	return votes(candidate) && surplus > 0
}

// gapsUnder returns the gaps after a loss if the given node leads.
func (l *Layout) gapsUnder(leader string, loss Loss) (gaps []Gap) {
	for _, sw := range l.Switches {
		if gap, ok := sw.gapUnder(leader, loss); ok {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// gapUnder is gapsUnder for one switch, and reports whether it has a gap.
func (sw *Switch) gapUnder(leader string, loss Loss) (Gap, bool) {
	if sw.SeparateServers {
		return sw.gapOfServers(leader, loss)
	}
	if loss.spares(sw.Active) { // it stays active, or is read until a planned switchover is complete
		return Gap{}, false
	}
	next, ok := sw.bestStandby(leader, loss)
	if !ok {
		return Gap{Switch: sw.Name, Devices: sw.Devices}, true
	}
	return Gap{Switch: sw.Name, Devices: next.Uncovered}, next.Uncovered > 0
}

// bestStandby returns the connection on which a leader would recover the most events after a loss.
func (sw *Switch) bestStandby(leader string, loss Loss) (Connection, bool) {
	var usable []Connection
	switch sw.Recovery {
	case FromStandby:
		for _, c := range sw.Standbys {
			if c.Node == leader && loss.spares(c) {
				usable = append(usable, c)
			}
		}
	case FromSwitch: // a new connection will do, on a link that is known to work
		for _, c := range append(slices.Clone(sw.Standbys), sw.Active) {
			if c.Link != "" && !slices.Contains(loss.Links, c.Link) && sw.connects(leader) {
				usable = append(usable, Connection{Node: leader, Link: c.Link})
			}
		}
	}
	if len(usable) == 0 {
		return Connection{}, false
	}
	return slices.MinFunc(usable, func(a, b Connection) int { return cmp.Compare(a.Uncovered, b.Uncovered) }), true
}

// connects reports whether a node has a connection to the switch.
func (sw *Switch) connects(node string) bool {
	return sw.Active.Node == node || slices.ContainsFunc(sw.Standbys, func(c Connection) bool { return c.Node == node })
}
