package survival

import "slices"

// Uncovered counts the devices that would have a gap if a node took over from the leader now, and
// that its standbys may yet cover. It leaves out the switches for which waiting cannot help.
func (l *Layout) Uncovered(node string) int {
	if node == l.Leader {
		return 0
	}
	awaited := *l
	awaited.Switches = slices.DeleteFunc(slices.Clone(l.Switches), func(sw Switch) bool {
		barred := sw.Island != "" && sw.Island != node
		return barred || sw.Recovery == NoRecovery || sw.Active.Node == ""
	})
	return devices(awaited.gapsUnder(node, OfNode(l.Leader)))
}

// Successors lists the followers that may lead and leave the fewest devices uncovered, with that number.
// Those that stand by on more of the active links come first, because they would keep those links.
// Those with a slow disk come last.
func (l *Layout) Successors() (ids []string, uncovered int) {
	for _, n := range l.Nodes {
		if !n.MayLead() || n.ID == l.Leader {
			continue
		}
		own := l.Uncovered(n.ID)
		switch {
		case len(ids) == 0 || own < uncovered:
			ids, uncovered = []string{n.ID}, own
		case own == uncovered:
			ids = append(ids, n.ID)
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return l.preference(b) - l.preference(a) })
	return ids, uncovered
}

func (l *Layout) preference(node string) (n int) {
	if l.Node(node).SlowDisk {
		return -1
	}
	for _, sw := range l.Switches {
		if slices.Contains(sw.Standbys, Connection{Node: node, Link: sw.Active.Link}) {
			n++
		}
	}
	return n
}
