package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet"
)

// An edge never moves leadership, and its client has no other node. So if the path between an edge
// and the leader fails, they reach each other through another voter.

// edgeProbeEvery is the time between two of the leader's probes of each edge.
const edgeProbeEvery = 500 * time.Millisecond

// detours implements raftnet.Detours for connections with an edge at one end.
type detours struct{ *Node }

func (n detours) Via(address string) []string {
	if !n.o.Self.GetEdge() && !n.isEdge(raft.ServerID(n.whoIsAt(address))) {
		return nil
	}
	return slices.DeleteFunc(n.Others(), func(other string) bool { return other == address })
}

func (n detours) Forwards(from, address string) bool {
	to := n.whoIsAt(address)
	return !n.o.Self.GetEdge() && to != "" && n.isEdge(raft.ServerID(from)) != n.isEdge(raft.ServerID(to))
}

// probeEdges is a leader's duty. An unanswered call makes the port replace its silent connections
// to that edge, well before Raft's calls time out and the edge considers itself isolated.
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
