package crash

import (
	"cmp"
	"context"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A silent leader's retransmitted entries can reach one follower after the two have ranked each other. That
// follower then refuses the other its vote, and so does the leader. Raft would wait for an election timeout.

// VoteRequested must be called with each vote request that this node passes to Raft. If this node has agreed
// to the election, and its log has overtaken the candidate's since, it stands itself. It does not wait.
func (w *Watch) VoteRequested(q *raft.RequestVoteRequest) {
	agreed := w.agreed.Load()
	if agreed == nil || q.Term != agreed.Term+1 || !q.LeadershipTransfer {
		return
	}
	const refusals = 2 // this node's and the leader's
	if all := len(voters(w.o.Configuration())); all-refusals > all/2 {
		return
	}
	if w.agreed.CompareAndSwap(agreed, nil) {
		w.spawn(func(ctx context.Context) { w.standIfAhead(ctx, agreed.Leader, q) })
	}
}

func (w *Watch) standIfAhead(ctx context.Context, leader string, q *raft.RequestVoteRequest) {
	ctx, cancel := context.WithTimeout(ctx, w.o.Patience)
	defer cancel()
	// Raft accepts the leader's entries until it has entered the candidate's term.
	for ctx.Err() == nil && w.o.Raft.CurrentTerm() < q.Term {
		clock.Sleep(ctx, pauseMax)
	}
	if !w.leaderless() {
		return
	}
	own := w.report(Process{Node: leader})
	ahead := cmp.Or(cmp.Compare(own.LastTerm, q.LastLogTerm), cmp.Compare(own.LastIndex, q.LastLogIndex)) > 0
	// The candidate's own entries may have arrived during the report.
	if !ahead || own.Term != q.Term || !w.leaderless() {
		return
	}
	w.o.Noticed(Missed, own.Process)
	w.stood.Store(q.Term)
	w.elect(ctx, "starting election: the first candidate lacks the silent leader's last entries", leader, q.Term)
}
