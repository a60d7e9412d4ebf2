package driver

import (
	"context"
	"iter"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// At some switches, each node of a hot standby has its own subscriptions, which outlive its connections.
// Only the BroadWorks driver uses the types of this file.

// SubscriptionHost is the node that owns such subscriptions to one switch.
type SubscriptionHost interface {
	// Wanted reports whether each node is to have its own subscriptions.
	Wanted() bool
	// Nodes returns the nodes that may have them.
	Nodes() []string
	// PlannedLink returns the link on which a follower is to receive their events, or "" for any link.
	PlannedLink() string
	// Record returns the results of a link's comparisons with the Raft log, or nil for an unknown link.
	Record(link string) *evidence.Record
	// Go runs a task, which must return when its context ends with the node.
	Go(task func(context.Context))
	// Watch calls f with each applied fact of the switch until stop is called. f must not block.
	// It receives nil when a Raft snapshot replaces the state.
	Watch(f func(*fsmpb.Fact)) (stop func())
	// StoredValues is [Store.StoredValues] of the switch.
	StoredValues() map[string]string
	// MayMirror reports whether a standby may subscribe now. The active link's monitors come first.
	MayMirror() bool
	// RequestRound requests OwnSubscriptions.ServeRound from the active link, and reports whether the request
	// was delivered.
	RequestRound(ctx context.Context, number uint64, devices []string) bool
}

// OwnSubscriptions is the capability of a connection to use its node's own subscriptions.
type OwnSubscriptions interface {
	// InUse reports whether the connection uses them. The result does not change during its life.
	InUse() bool
	// ModeChanged reports whether the caller must replace the connection, because InUse has to change.
	ModeChanged() bool
	// ServeRound makes the active connection commit a barrier for each device of a standby's round.
	// It does not block.
	ServeRound(number uint64, devices []string)
	// SubscriptionStatus describes the node's subscriptions. It requires InUse.
	SubscriptionStatus() SubscriptionStatus
	// Cover counts the devices that a failover to this connection would leave without and with a gap. oldest
	// is the arrival time of the first event that it would commit, or zero. It requires InUse.
	Cover(devices iter.Seq[string]) (covered, gaps int, oldest time.Time)
}

// SubscriptionStatus describes how a node receives the events of its own subscriptions.
type SubscriptionStatus struct {
	// Here is true if they come through this connection's link. A node has at most one such link.
	Here bool
	// Since is the time from which all events have arrived, and LastEvent that of the latest. Either may be zero.
	Since, LastEvent time.Time
	// Limited is true if the switch refuses subscriptions that the active link has.
	Limited bool
	// DifferedAt is when the events of the device DifferedFor last differed from the Raft log's, or zero.
	DifferedAt  time.Time
	DifferedFor string
}
