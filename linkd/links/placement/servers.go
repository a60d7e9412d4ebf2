package placement

import (
	"slices"
	"time"
)

// forServers returns the move to a member that has the missing events of a returning server, and that
// would lose nothing else.
func (p *Policy) forServers(now time.Time, c *Cluster) (Move, bool) {
	if len(c.Returning) == 0 {
		return Move{}, false
	}
	own := continuedServers(&c.Leader)
	all := slices.DeleteFunc(successors(c), func(m *Member) bool {
		theirs := continuedServers(m)
		gains := slices.ContainsFunc(c.Returning, func(link string) bool { return slices.Contains(theirs, link) })
		loses := slices.ContainsFunc(own, func(link string) bool { return !slices.Contains(theirs, link) })
		return !gains || loses || limited(m, c) || worthOf(m, c).compare(p.ownWorth(now, c)) < 0
	})
	for _, m := range avoidSlowDisks(all, c) {
		if m.direct() {
			return Move{To: m.ID, Next: m.ID, Reason: Cover}, true
		}
	}
	return Move{}, false
}

func continuedServers(m *Member) (links []string) {
	for _, path := range m.Report {
		links = append(links, path.Servers...)
	}
	return links
}
