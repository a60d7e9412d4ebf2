package contract

import (
	"context"
	"iter"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/evidence"
)

// Host is a node as the owner of subscriptions to one switch, which outlive its connections.
type Host interface {
	// Wanted reports whether each node is to have its own subscriptions.
	Wanted() bool
	// Nodes lists the nodes that may have them.
	Nodes() []string
	// PlannedLink returns the link on which a follower is to receive their events; empty: any will do.
	PlannedLink() string
	// Record returns the count of a link's comparisons, or nil.
	Record(link string) *evidence.Record
	// Go runs a task until the node stops.
	Go(task func(context.Context))

	// The rest is ownset.Cluster.

	Watch(f func(*fsmpb.Fact)) (stop func())
	Notes() map[string]string
	MayMirror() bool
	RequestRound(ctx context.Context, number uint64, devices []string) bool
}

// OwnSet is a connection to a switch at which each node can have its own subscriptions.
type OwnSet interface {
	// InUse reports whether the connection reads those. That never changes.
	InUse() bool
	// ModeChanged reports whether the connection must be replaced, because InUse is to change.
	ModeChanged() bool
	// ServeRound has a claimed connection commit the fences of a standby's round. It never waits.
	ServeRound(number uint64, devices []string)
	// Receipt and Cover describe the node's subscriptions. They need InUse.
	Receipt() Receipt
	// Cover counts the devices that a claim would leave without and with a gap. oldest is the arrival of
	// the first event that it would commit, or zero.
	Cover(devices iter.Seq[string]) (covered, gaps int, oldest time.Time)
}

// Receipt says how a node receives the events of its own subscriptions.
type Receipt struct {
	// Here is true if they come through this connection's link. A node has at most one such link.
	Here bool
	// Since is since when all of them arrive, and LastEvent when the last did. Either may be zero.
	Since, LastEvent time.Time
	// Limited is true if the switch refuses subscriptions that the active link has.
	Limited bool
	// DifferedAt is when the events of a device, DifferedFor, last differed from the Raft log's; zero: never.
	DifferedAt  time.Time
	DifferedFor string
}
