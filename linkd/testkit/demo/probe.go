package demo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

const (
	probeEvery   = 500 * time.Millisecond
	probeTimeout = 2 * time.Second
)

// condition is the result of a node's last probe, from best to worst. It also shows the faults that the demo
// has not injected itself, such as a SIGSTOP or a partition.
type condition int

const (
	hasLeader condition = iota
	isolated
	silent
)

// states are the page's names for the conditions that are faults.
var states = map[condition]string{isolated: "isolated", silent: "silent"}

// probe keeps a node's condition up to date.
func (d *Demo) probe(ctx context.Context, id string) {
	for sleep(ctx, probeEvery) == nil {
		c := conditionOf(ctx, d.scene.Cluster.Operators()[id])
		d.set(func() { d.conditions[id] = c })
	}
}

func conditionOf(ctx context.Context, node apipbconnect.OperatorClient) condition {
	if node == nil { // its process has exited
		return silent
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	r, err := node.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	switch {
	case err != nil:
		return silent
	case r.Msg.Leader == "":
		return isolated
	}
	return hasLeader
}

// responding returns those of some nodes that respond, first those that have a leader.
func (d *Demo) responding(nodes []*drill.Process) []*drill.Process {
	d.mu.Lock()
	defer d.mu.Unlock()
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *drill.Process) bool { return d.away[n.ID] != "" || d.conditions[n.ID] == silent })
	slices.SortStableFunc(nodes, func(a, b *drill.Process) int { return cmp.Compare(d.conditions[a.ID], d.conditions[b.ID]) })
	return nodes
}

// hasFault reports whether a node is down, silent or isolated. The caller holds d.mu.
func (d *Demo) hasFault() bool {
	for _, c := range d.conditions {
		if c != hasLeader {
			return true
		}
	}
	return len(d.away) > 0
}
