package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// OtherHistory is the reason that Options.Renounce receives for an edge whose Raft log contradicts the leader's.
const OtherHistory = admission.DivergedReason

// historyEvery is well below the time after which a node without a leader can become an island.
const historyEvery = 500 * time.Millisecond

// Diverged reports whether this node's data has another history than a leader's.
func (n *Node) Diverged() bool { return n.admitter.state().Verdict == admission.VerdictDiverged }

// watchHistory excludes the node once its Raft log has contradicted the leader's. It also returns when ctx ends.
func (n *Node) watchHistory(ctx context.Context) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, historyEvery) {
		if n.Consensus().TakeUnverified() {
			n.checkLeadersAge(ctx)
		}
		if evidence := n.Consensus().Divergence(); evidence != nil {
			n.log.Error("Raft log has another history than the leader's", "evidence", evidence)
			n.admitter.observe(admission.Observation{Event: admission.Diverged})
			_, _ = n.admitter.round(ctx, n.admitter.inspectRunning) // an edge rejoins at once; it fails only when ctx ends
			return
		}
	}
}

// checkLeadersAge decides where the entries cannot: restored voters can reach this node's term, and name
// only entries that it has compacted. A leader whose directory is younger than a committed record of it has
// lost that record.
func (n *Node) checkLeadersAge(ctx context.Context) {
	members := n.Configuration().Servers
	i := slices.IndexFunc(members, func(m raft.Server) bool { return string(m.ID) == n.Role().Leader() })
	if i < 0 {
		return
	}
	leader := members[i]
	// The record is read first, because the leader may restart and register again after its response.
	record := known(n.Replica().View(), leader)
	p, err := n.members.ask(ctx, leader)
	if err != nil || !p.Leads || p.Disk != record.GetDisk() {
		return
	}
	if p.Age < record.Age || (ageRecord{record.Age, record.BootId}).supersedes(p.Age, p.Boot) {
		n.Consensus().Diverge(fmt.Errorf("the data directory of leader %s has age %d, and this node has applied its age %d", leader.ID, p.Age, record.Age))
	}
}
