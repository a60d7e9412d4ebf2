package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
)

// discard carries out admission.Discard.
func (a *admitter) discard(ctx context.Context, reason string) admission.Observation {
	n := a.node
	err := n.o.Renounce(reason, func() error { return n.leaveCluster(ctx) })
	if err == nil {
		if n.raftRuns() && n.Diverged() { // its clients' last proposals would only delay the restart
			n.CloseLog()
		}
		return admission.Observation{Event: admission.Released}
	}
	if !n.raftRuns() && n.o.RejoinRequested() && n.quorumNeedsVote(ctx) {
		a.voteNeeded.Store(true)
	}
	return admission.Observation{
		Event:  admission.Retained,
		Reason: fmt.Sprintf("%s; it will set its data aside and rejoin once the other nodes have a quorum without it: %v", reason, err),
	}
}

// rejoinPostponed reports whether the node starts with its data despite linkd rejoin. Once it serves, it
// tries to leave as any running node does.
func (a *admitter) rejoinPostponed() bool {
	return a.voteNeeded.Load() && !a.state().Verdict.Rejects() && !a.node.Role().Live()
}

// quorumNeedsVote reports whether this node is its cluster's only voter, or another one runs without
// it.
// Voters that are all about to rejoin do not start for each other: their cluster may have been recovered.
func (n *Node) quorumNeedsVote(ctx context.Context) bool {
	voters := votersOf(n.KnownMembers())
	if n.o.Self.GetEdge() || !slices.ContainsFunc(voters, n.isThisDisk) {
		return false
	}
	responses := n.takeCensus(ctx, voters, n.isEdge).responses
	waits := func(m raft.Server) bool {
		s := responses[string(m.ID)]
		return s.Voting && !s.Out && s.Disk == diskOf(m)
	}
	return len(voters) == 1 || slices.ContainsFunc(voters, waits)
}

// leaveCluster obtains a leader's consent to set the data aside. In a split brain, an operator's request
// needs only that of the other cluster: this node's own is being given up, and need not keep a quorum.
func (n *Node) leaveCluster(ctx context.Context) error {
	request := n.application()
	request.Leaves = true
	if !n.o.RejoinRequested() {
		return n.leaveOwnCluster(ctx, request)
	}
	if len(n.Others()) == 0 {
		return errors.New("there is no other node")
	}
	other, found := n.otherCluster(ctx)
	if !found {
		return n.leaveOwnCluster(ctx, request)
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	return n.sendJoinAmong(ctx, other.addresses(), request)
}

// leaveOwnCluster requests this member's removal. A leader first completes a planned switchover.
func (n *Node) leaveOwnCluster(ctx context.Context, request applicant) error {
	if n.Late().State() == raft.Leader {
		transfer, cancel := context.WithTimeout(ctx, leaderTimeout)
		defer cancel()
		if err := n.Leave(transfer); err != nil {
			return err
		}
	}
	if n.o.WaitHandedOver != nil { // once removed, it would never see the claim, and keep its clients waiting
		n.o.WaitHandedOver(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	return n.sendJoin(ctx, request)
}
