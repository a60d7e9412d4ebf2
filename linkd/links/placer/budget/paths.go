package budget

import "time"

const (
	// openingTime is how long a follower may hold an association without a link that works.
	openingTime = 15 * time.Second
	// pathMemory is how long such a follower then ranks last.
	pathMemory = time.Minute
)

// Paths is a leader's memory of the followers that cannot use their associations.
type Paths struct {
	// unused has the time since which each node has held one in vain.
	unused map[string]time.Time
}

// Observe takes a node's present state, and reports whether another should have its turn.
func (p *Paths) Observe(node string, holds, linked bool, now time.Time) (failing bool) {
	if p.unused == nil {
		p.unused = make(map[string]time.Time)
	}
	since, known := p.unused[node]
	switch {
	case linked, known && now.Sub(since) > openingTime+pathMemory:
		delete(p.unused, node)
	case known:
		return now.Sub(since) > openingTime
	case holds:
		p.unused[node] = now
	}
	return false
}
