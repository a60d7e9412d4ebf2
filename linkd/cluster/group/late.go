package group

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/group/consensus"
)

// LateRaft is Raft for those who ask before it runs: a follower that knows no
// leader. What only a leader is asked goes on to Raft, which runs then.
type LateRaft struct {
	raft  atomic.Pointer[raft.Raft]
	node  atomic.Pointer[consensus.Node]
	group *Group
}

// State is the node's part.
func (l *LateRaft) State() raft.RaftState {
	if r := l.raft.Load(); r != nil {
		return r.State()
	}
	return raft.Follower
}

// LeaderWithID is who leads, as far as is known.
func (l *LateRaft) LeaderWithID() (raft.ServerAddress, raft.ServerID) {
	if r := l.raft.Load(); r != nil {
		return r.LeaderWithID()
	}
	return "", ""
}

// LastIndex is the last entry in the node's log.
func (l *LateRaft) LastIndex() uint64 {
	if r := l.raft.Load(); r != nil {
		return r.LastIndex()
	}
	return 0
}

// CurrentTerm is the newest term that the node has heard of.
func (l *LateRaft) CurrentTerm() uint64 {
	if r := l.raft.Load(); r != nil {
		return r.CurrentTerm()
	}
	return 0
}

// Apply proposes an entry.
func (l *LateRaft) Apply(data []byte, timeout time.Duration) raft.ApplyFuture {
	return l.node.Load().Apply(data, timeout)
}

// VerifyLeader asks a majority of the voters whether this node still leads.
func (l *LateRaft) VerifyLeader() raft.Future { return consensus.Done{Err: l.node.Load().Verify()} }

// LeadershipTransfer is Group.Transfer to any voter.
func (l *LateRaft) LeadershipTransfer() raft.Future {
	return consensus.Done{Err: l.group.Transfer(context.Background())}
}

// LeadershipTransferToServer is Group.Transfer to one voter.
func (l *LateRaft) LeadershipTransferToServer(id raft.ServerID, _ raft.ServerAddress) raft.Future {
	return consensus.Done{Err: l.group.Transfer(context.Background(), string(id))}
}
