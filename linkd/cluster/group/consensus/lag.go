package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// lag measures how long a follower takes to store the leader's whole log. Raft sends an append at least
// every other CommitTimeout, so one measurement follows another even without new entries.
type lag struct {
	// The measurement in progress began at since, when the leader's log ended at goal. since is zero
	// between two measurements.
	goal  uint64
	since time.Time
	// last is the result of the previous measurement.
	last time.Duration
}

// begin starts a measurement unless one is in progress.
func (l *lag) begin(goal uint64) {
	if l.since.IsZero() {
		l.goal = goal
		l.since = time.Now()
	}
}

// matched ends the measurement in progress if the follower has reached its goal.
func (l *lag) matched(index uint64) {
	if !l.since.IsZero() && index >= l.goal {
		l.last = time.Since(l.since)
		l.since = time.Time{}
	}
}

func (l lag) value() time.Duration {
	if l.since.IsZero() {
		return l.last
	}
	return max(l.last, time.Since(l.since))
}

// measureLag is called before each replication request of a term.
func (n *Node) measureLag(term uint64, id raft.ServerID) {
	if r := n.Raft(); r != nil {
		goal := r.LastIndex()
		n.followers.update(term, id, func(f *follower) { f.lag.begin(goal) })
	}
}

// Lag returns how long a member takes to store the entries that this leader has. It keeps growing while
// the member stores nothing, whether or not it responds to heartbeats. It is 0 unless this node leads.
func (n *Node) Lag(id raft.ServerID) time.Duration {
	term := n.Raft().CurrentTerm()
	if !n.leads(term) {
		return 0
	}
	f, _ := n.followers.get(term, id)
	return f.lag.value()
}

// advancing is longer than one sync of a disk that has not stalled.
const advancing = 4 * time.Second

// Advancing reports whether a member has lately stored entries of this node's term.
func (n *Node) Advancing(id raft.ServerID) bool {
	f, _ := n.followers.get(n.Raft().CurrentTerm(), id)
	return time.Since(f.advanced) < advancing
}
