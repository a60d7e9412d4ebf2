package links

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/links/placer"
	"github.com/prometheus/client_golang/prometheus"
)

// Options configure a Manager. The caller must set every interface and function.
type Options struct {
	NodeID string
	// Boot is this process's boot ID. A follower opens no link until the state has that ID for the node,
	// because an earlier state can have links that were removed since.
	Boot string
	// Edge keeps the node from opening links, and from tunnelling those of other nodes.
	Edge bool

	Group       Group
	Peers       Peers
	Credentials Credentials

	Drivers driver.Protocols
	// Dial opens a TCP connection to a switch from this node.
	Dial  func(ctx context.Context, address string) (net.Conn, error)
	Clock Clock
	// Vault keeps the secret values of relayed messages out of the Raft log. A nil Vault discards them.
	Vault *secret.Vault

	// PreferredSite moves leadership to a node of that site. Otherwise Nearest moves it to the node with
	// the shortest round trip to the switches.
	PreferredSite string
	Nearest       bool

	Logger   hclog.Logger
	Metrics  prometheus.Registerer
	Timeline Timeline
	// Trace records the messages of all links. A nil Trace records nothing.
	Trace *trace.Ring

	// SkipResync injects a fault: no device snapshot is requested, so the calls stay wrong after a gap.
	SkipResync bool
}

// Group is this node's member of the Raft group that a Manager serves: the cluster's, or an island's.
// Its methods are safe for concurrent use, and only those that take a context may block.
type Group interface {
	proposer.Log
	proposer.Secrets
	// HandOn commits a command that passes a client's request to the next leader, and gives that leader
	// the request's secret.
	HandOn(context.Context, *fsmpb.Command, *fsmpb.Secret) error

	// View returns the present state, which the caller must not modify.
	View() *fsm.State
	// Changed returns a channel that is closed at the next change of the state. The caller must get it
	// before it calls View, or it can miss a change.
	Changed() <-chan struct{}
	// WaitFor returns the first state that ok accepts, or an error once ctx has ended.
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
	// WatchFacts calls fn with each fact that is applied from now on, in the order of the Raft log, until
	// stop is called. It passes nil after a Raft snapshot. fn must neither block nor modify the fact.
	WatchFacts(fn func(*fsmpb.Fact)) (stop func())

	// NowMS returns the present log time, in milliseconds since the Unix epoch.
	NowMS() int64
	// SteadyMS returns the time by which facts are dated. ok is false until the node knows that time.
	SteadyMS() (ms int64, ok bool)
	// LeaderTime takes the leader's NowMS from a survey, as the reference for Late.
	LeaderTime(logMS int64)
	// Late returns how long after its proposal the last entry was applied on this node.
	Late() time.Duration

	// LeaderKnown reports whether this node leads or follows a leader. Without one, the Raft log can lack
	// events that the active link has delivered, so a standby must not report them as missed.
	LeaderKnown() bool
	// Isolated reports whether this node has been without a leader for the isolation time.
	Isolated() bool
	// Busy reports whether events or returning clients are waiting on this node. Background work then yields.
	Busy() bool
	// SlowDisk reports whether this node's disk is slow, or has just been. Placement then avoids the node.
	SlowDisk() bool
}

// Peers are the cluster's other nodes, which its methods name by their IDs. The methods are safe for
// concurrent use, and only those that take a context may block.
type Peers interface {
	placer.Peers
	// Tunnel passes a request to a node's Manager.DialFor, and returns the connection to the switch.
	Tunnel(ctx context.Context, node, request string) (net.Conn, error)
	// Vital probes a node's process. It waits only for as long as a reachable node needs to respond.
	Vital(ctx context.Context, node string) crash.Vital
	// Unplanned reports whether this node was elected for a term because the last leader was silent.
	Unplanned(term uint64) bool
	// Voters returns the number of Raft voters, including this node.
	Voters() int
}

// Credentials are the parts of a switch's configuration that only this node has, and that never enter the
// Raft log. A reload can change them, so the caller must ask again for each login.
type Credentials interface {
	// Password returns the password of a switch's user, or why the node cannot read it.
	Password(sw string) (string, error)
	// TokenFile returns the path of a switch's Bearer token, or "" if the node has none.
	TokenFile(sw string) string
	// Files returns the paths of a switch's certificates and keys, by the names of their settings.
	Files(sw string) map[string]string
	// MayObserve reports whether a client may listen to a call with some devices or, if listens is false,
	// record it. A driver asks for as long as the client does either, because the client can lose that right.
	MayObserve(v *fsm.State, sw, client string, listens bool, devices []string) bool
}

// Timeline records the progress of a failover for operators.
type Timeline interface {
	// Mark records that a switch's failover has reached a step.
	Mark(step failover.Step, sw string)
	// Gaps records how many devices a claim of a switch has left with a gap.
	Gaps(sw string, devices int)
}

// Clock measures the time since a fixed moment, including any time in which the machine was suspended.
type Clock interface{ Boottime() time.Duration }
