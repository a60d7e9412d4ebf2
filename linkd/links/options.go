package links

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/internal/vault"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/proposer"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/prometheus/client_golang/prometheus"
)

// Replica is this node's copy of the state.
type Replica interface {
	View() *fsm.State
	// Changed is closed when the state next changes.
	Changed() <-chan struct{}
	// WaitFor waits until ok says yes to a view.
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// LogTime carries the leader's log time, in ms since the Unix epoch, to the followers with each survey.
type LogTime interface {
	NowMS() int64
	LeaderTime(logMS int64)
}

// Clock is the time since some fixed moment, suspends of the machine included.
type Clock interface{ Boottime() time.Duration }

// Options of a Manager. All but those that say otherwise must be set.
type Options struct {
	NodeID  string
	Log     proposer.Log
	Secrets proposer.Secrets
	Replica Replica
	Dial    func(ctx context.Context, address string) (net.Conn, error)
	Clock   Clock
	Drivers driver.Protocols
	Logger  hclog.Logger

	// Applied calls fn with each fact that takes effect from now on, in the order
	// of the log, until stop is called; fn must not wait.
	Applied func(fn func(*fsmpb.Fact)) (stop func())
	// Late is called by such a fn, and returns how far behind the leader the fact is applied; nil: never.
	Late func() time.Duration
	// LogTime gives Late its reference. May be nil.
	LogTime LogTime
	// SteadyMS is the time by which facts are dated: see driver.Date. May be nil.
	SteadyMS func() (ms int64, ok bool)
	// Ended tells at once whether another node's process is known to have ended, so that
	// its connections are closed.
	Ended func(node string) bool
	// Vital asks a node for a sign of life, for a moment.
	Vital func(ctx context.Context, node string) crash.Vital
	// Follows tells whether this node hears a leader: only then it can say what the driven
	// link doesn't bring.
	Follows func() bool
	// Isolated reports whether this node has been without a leader for the isolation time. May be nil.
	Isolated func() bool
	// Busy reports whether events or returning clients are waiting on this node. May be nil.
	Busy func() bool
	// SlowDisk reports whether this node's disk is slow, or was a moment ago. May be nil.
	SlowDisk func() bool
	// TokenFile gives the path of this node's Bearer token for a switch, or an empty string. May be nil.
	TokenFile func(sw string) string
	// Password is that of a switch's user, where its protocol has one. It is never in the
	// log.
	Password func(sw string) (string, error)
	// Files gives the paths that this node's own configuration has for a switch, by setting.
	// May be nil.
	Files func(sw string) map[string]string
	// MayOverhear is checked for as long as a client listens or records. May be nil: then it may.
	MayOverhear MayOverhear
	// Vault keeps the secret values of relayed messages. May be nil: then clients get none.
	Vault *vault.Vault
	// Mark notes a step of a takeover of a switch.
	Mark func(step failover.Step, sw string)
	// Gaps notes how many devices a claim of a switch has left with a gap. May be nil.
	Gaps func(sw string, devices int)

	// Edge keeps the node from opening and tunnelling links.
	Edge bool
	// Metrics may be nil.
	Metrics prometheus.Registerer
	// Trace keeps what is said on the links; may be nil.
	Trace *trace.Ring
	// Boot is this process's boot ID. Until the state knows it, the state is still
	// being read from the log, and a follower opens no link. May be empty: then it
	// doesn't wait.
	Boot string
	// Relay opens a tunnel to a link's switch through another node, which can reach it when
	// this one can't. May be nil: then links are not tunnelled.
	Relay func(ctx context.Context, node, link string) (net.Conn, error)
	// Reach asks another node which switches it has a working link to, HandOver gives
	// leadership to it. Both may be nil: then leadership stays where it is.
	Reach    func(ctx context.Context, node string) ([]string, error)
	HandOver func(ctx context.Context, node string) error
	// Survey passes a request to another node's Manager.Surveyed, and returns the response. May be
	// nil: then only Reach is used, a dead link is found by its keepalive, and standbys do not anchor.
	Survey func(ctx context.Context, node string, request []byte) ([]byte, error)
	// Advancing reports whether a node has lately stored this leader's entries, so that a failed HandOver
	// to it is worth repeating. May be nil: it never is.
	Advancing func(node string) bool
	// Detoured reports whether this node reaches another only through a third. May be nil.
	Detoured func(node string) bool
	// Voters counts the voters. May be nil.
	Voters func() int
	// Votes reports whether a node is a voter. May be nil: all are.
	Votes func(node string) bool
	// Unheard reports whether the last leader has been silent for as long as its followers allow. May be nil.
	Unheard func(node string) bool
	// Unplanned reports whether this node was elected for a term because the leader was silent. May be nil.
	Unplanned func(term uint64) bool
	// Nearest moves leadership to the node that is nearest to the switches, and PreferredSite,
	// which comes first, to a node of that site.
	Nearest       bool
	PreferredSite string
	// SkipResync plants a fault: snapshots are never asked for, so that what
	// changed while nobody listened stays wrong. A drill must find it.
	SkipResync bool
}

// withDefaults replaces the optional questions that are nil with their documented answers.
func (o Options) withDefaults() Options {
	if o.Late == nil {
		o.Late = func() time.Duration { return 0 }
	}
	if o.Unplanned == nil {
		o.Unplanned = func(uint64) bool { return false }
	}
	if o.Votes == nil {
		o.Votes = func(string) bool { return true }
	}
	for _, f := range []*func() bool{&o.Isolated, &o.Busy, &o.SlowDisk} {
		if *f == nil {
			*f = func() bool { return false }
		}
	}
	for _, f := range []*func(string) bool{&o.Advancing, &o.Detoured, &o.Unheard} {
		if *f == nil {
			*f = func(string) bool { return false }
		}
	}
	return o
}
