package placer

import "github.com/holdline/holdline/linkd/links/health"

// Links is a snapshot of a node's links, by name.
type Links map[string]Link

// Link is one link on the placer's own node.
type Link struct {
	Switch string
	health.Status
	// Epoch is the epoch in which the node reads the link; 0: it does not.
	Epoch    uint64
	Dialling Dialling
	// Via is the node that tunnels the connection; empty: it is direct.
	Via string
	// Site and Spares are the link's settings.
	Site   string
	Spares int
	// Cold is true if the link closes before the next one opens, so that every move is a gap.
	Cold bool
}

// Dialling sums up a link's recent attempts to connect.
type Dialling int

const (
	// NotWanted means that the node does not try.
	NotWanted Dialling = iota
	// NotFailing means that the link is open, has failed only a few times, or has a wrong password.
	NotFailing
	// Unreachable means that it keeps failing, last without a TCP connection.
	Unreachable
	// Rejected means that it keeps failing, and that the switch ended its last connection.
	Rejected
)

// any reports whether a link of a switch passes a test.
func (links Links) any(sw string, test func(Link) bool) bool {
	for _, l := range links {
		if l.Switch == sw && test(l) {
			return true
		}
	}
	return false
}
