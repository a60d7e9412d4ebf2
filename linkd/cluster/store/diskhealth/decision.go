package diskhealth

import (
	"slices"
	"time"
)

// Sync is the outcome of a peer's probe sync. Nodes exchange these values, so they never change.
type Sync int

// The outcomes, from worst to best.
const (
	// Missing means that the peer did not respond, or that its sync did not finish.
	Missing Sync = iota
	// Doubtful means that the sync was late, that the disk has been slow recently, or that the
	// peer's release cannot probe.
	Doubtful
	// Prompt means that a Healthy disk finished the sync within promptSync.
	Prompt
)

// Report is a node's response to a probe. Nodes exchange it as JSON.
type Report struct {
	Sync Sync
	// LostVoters lists the voters that the node cannot reach.
	LostVoters []string `json:",omitempty"`
	// LostSwitches lists the switches to which it has no path of its own.
	LostSwitches []string `json:",omitempty"`
	// Uncovered says that one of its hot standbys could not yet take over without a gap.
	Uncovered bool `json:",omitempty"`
}

// Peer is another voter.
type Peer struct {
	ID, Address string
	Drained     bool
	Report
}

// Cluster is a node's view of itself and the voters.
type Cluster struct {
	Leading, Voting bool
	// LostSwitches lists the switches to which the node has no path of its own.
	LostSwitches []string
	Peers        []Peer
}

// verdict is what a node does about its disk.
type verdict int

const (
	// stay keeps the node running, because its exit would not help.
	stay verdict = iota
	// awaitCover keeps a slow leader while its exit would turn late events into lost ones. The wait is
	// bounded, because a switch may never grant a standby all monitors.
	awaitCover
	// lastResort ends a stalled node after a wait. The other voters may serve badly, but a disk that
	// never returns must not block them for good.
	lastResort
	// yield ends the node at once.
	yield
)

// due reports whether a node exits after a verdict has held for so long.
func (v verdict) due(held time.Duration) bool {
	switch v {
	case awaitCover:
		return held >= coverWait
	case lastResort:
		return held >= lastResortWait
	}
	return v == yield
}

// decide returns the verdict for a node whose disk is in the given state.
//
// A stalled follower exits too, so that its clients move to another node. A slow follower delays no
// commit, and would return with the same disk. A stalled leader does not wait for a standby, whose
// proof needs commits.
func decide(disk State, c Cluster) verdict {
	obstructs := disk == Stalled || disk == Slow && c.Leading
	linked := slices.DeleteFunc(c.successors(Prompt), c.lacksSwitch)
	covered := slices.ContainsFunc(linked, func(p Peer) bool { return !p.Uncovered })
	switch {
	case !obstructs:
		return stay
	case covered, disk == Stalled && len(linked) > 0:
		return yield
	case len(linked) > 0:
		return awaitCover
	case disk == Stalled && len(c.successors(Doubtful)) > 0:
		return lastResort
	}
	return stay
}

// successors lists the peers that may lead and would have a quorum without this node. Only peers
// whose sync was at least as good as least count.
func (c Cluster) successors(least Sync) (all []Peer) {
	voters := len(c.Peers)
	if c.Voting {
		voters++
	}
	fit := slices.DeleteFunc(slices.Clone(c.Peers), func(p Peer) bool { return p.Sync < least })
	for _, candidate := range fit {
		votes := 0
		for _, voter := range fit {
			if !slices.Contains(candidate.LostVoters, voter.ID) {
				votes++
			}
		}
		if !candidate.Drained && votes > voters/2 {
			all = append(all, candidate)
		}
	}
	return all
}

// lacksSwitch reports whether this node reaches a switch that a peer does not.
func (c Cluster) lacksSwitch(p Peer) bool {
	return slices.ContainsFunc(p.LostSwitches, func(sw string) bool { return !slices.Contains(c.LostSwitches, sw) })
}

const (
	// promptSync is well below overdueAfter, so that a successor is not about to be Slow itself.
	promptSync = overdueAfter / 2
	// lastResortWait outlasts a short stall of shared storage beside peers that cannot probe.
	lastResortWait = 15 * time.Second
	coverWait      = time.Minute
)
