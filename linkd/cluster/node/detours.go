package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet"
)

// Leadership cannot always move to a node that reaches all others: that node may be a witness, and an
// edge never moves it. So two members whose path has failed reach each other through another voter.

// edgeProbeEvery is the time between two of the leader's probes of each edge.
const edgeProbeEvery = 500 * time.Millisecond

// detours implements raftnet.Detours.
type detours struct{ *Node }

func (n detours) Via(address string) []string {
	if n.whoIsAt(address) == "" && !n.o.Self.GetEdge() { // an edge may have to join through a detour
		return nil
	}
	return slices.DeleteFunc(n.Others(), func(other string) bool { return other == address })
}

func (n detours) Forwards(from, address string) bool {
	to := n.whoIsAt(address)
	betweenEdges := n.isEdge(raft.ServerID(from)) && n.isEdge(raft.ServerID(to))
	return !n.o.Self.GetEdge() && to != "" && to != from && !betweenEdges
}

// after implements raftnet.Config.DetourAfter. A detour between voters can move leadership, so it waits
// for a heartbeat timeout. An edge's detour costs nothing, and its client has no other node.
func (n detours) after(address string) time.Duration {
	if n.o.Self.GetEdge() || n.isEdge(raft.ServerID(n.whoIsAt(address))) {
		return 0
	}
	return n.o.Timing.Heartbeat
}

// probeEdges is a leader's duty. An unanswered call makes the port replace its silent connections or its
// path to that edge, well before Raft's calls time out. The link surveys do the same for the voters.
func (n *Node) probeEdges(ctx context.Context, _ uint64) error {
	for ctx.Err() == nil {
		round, cancel := context.WithTimeout(ctx, edgeProbeEvery)
		var probes sync.WaitGroup
		for _, m := range n.Configuration().Servers {
			if at, _ := raftnet.SplitDisk(string(m.Address)); n.isEdge(m.ID) {
				probes.Go(func() { _, _ = n.port.Call(round, at, methodProgress, nil) })
			}
		}
		<-round.Done()
		probes.Wait()
		cancel()
	}
	return nil
}
