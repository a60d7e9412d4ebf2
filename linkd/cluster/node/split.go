package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// split is a split brain: a cluster was recovered, and its former majority has a leader too. An operator
// decides which one continues.
type split struct {
	rival  string // the other cluster's leader
	report string // see SplitReport
}

// otherCluster returns a running cluster that this node's data does not belong to.
func (n *Node) otherCluster(ctx context.Context) (ledCluster, bool) {
	own := n.KnownMembers()
	for _, c := range ledClusters(n.takeCensus(ctx, own, n.isEdge).responses) {
		if !c.includesAny(own) {
			return c, true
		}
	}
	return ledCluster{}, false
}

// findRival is the leader's check for a split brain.
func (n *Members) findRival(ctx context.Context) {
	other, found := n.otherCluster(ctx)
	if !found {
		n.split.Store(nil)
		return
	}
	all := n.takeCensus(ctx, n.KnownMembers(), func(raft.ServerID) bool { return false }).responses
	all[n.o.ID] = n.standing()
	before := n.split.Swap(&split{rival: other.Leader, report: compareClusters(ledClusters(all))})
	if before == nil {
		n.log.Error("split brain: another cluster is also serving", "led_by", other.Leader)
	}
}

// compareClusters takes the result of ledClusters.
func compareClusters(clusters []ledCluster) string {
	var parts []string
	for _, c := range clusters {
		var ids []string
		for _, s := range c.nodes {
			ids = append(ids, s.ID)
		}
		slices.Sort(ids)
		name := "cluster"
		if c.Generation > clusters[len(clusters)-1].Generation {
			name = "recovered cluster"
		}
		parts = append(parts, fmt.Sprintf("the %s of %s %s", name, strings.Join(ids, ", "), c.lastService()))
	}
	return strings.Join(parts, "; ")
}

// lastService completes a sentence about the cluster. A node knows only of the clients since its start.
func (c ledCluster) lastService() string {
	started, served := c.StartedMS, int64(0)
	for _, s := range c.nodes {
		started, served = min(started, s.StartedMS), max(served, s.ServedMS)
	}
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 MST") }
	switch {
	case started == 0:
		return "has a release that does not report its clients"
	case served == 0:
		return "has run since " + at(started) + ", and served no client"
	}
	return "has run since " + at(started) + ", and last served a client at " + at(served)
}

func (n *Node) knownSplit() split {
	if s := n.split.Load(); s != nil && n.Elected() {
		return *s
	}
	return split{}
}

// Rival is the leader of another cluster than the one that this node leads, or empty.
func (n *Node) Rival() string { return n.knownSplit().rival }

// SplitReport names the nodes of both clusters, and when each last served a client. It is empty if Rival is.
func (n *Node) SplitReport() string { return n.knownSplit().report }
