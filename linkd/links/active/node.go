package active

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/placement"
)

// Node is what the active links need of their node. All exported fields must be set.
type Node struct {
	Replica Replica
	// Propose commits a command, and logs a failure under the name what.
	Propose func(ctx context.Context, what string, c *fsmpb.Command) (fsm.Result, error)
	// HandOn commits a command through the next leader, and gives that leader a secret, which may be nil.
	HandOn  func(context.Context, *fsmpb.Command, *fsmpb.Secret)
	Secrets proposer.Secrets
	Clock   interface{ Boottime() time.Duration }
	// LogMS returns the present log time.
	LogMS func() int64
	// Overloaded reports whether events or returning clients wait on any node.
	Overloaded func() bool
	// LastEvent returns when any node's link last received an event of a switch; zero: unknown.
	LastEvent func(sw string) time.Time
	// Release has the hot standbys of all nodes stop some monitors. It does not wait for that.
	Release func(context.Context, *placement.Release)

	// Tasks runs the work that can outlast a term.
	Tasks   *work.Tasks
	Logger  hclog.Logger
	Metrics Metrics
	// Mark notes a step of a switch's failover.
	Mark func(step failover.Step, sw string)
	// SkipResync injects a fault: no snapshot is ever requested.
	SkipResync bool

	quiet quietParties
	// terms has the latest *Term of each switch, by the switch's name.
	terms sync.Map
}

// Replica is the node's copy of the state.
type Replica interface {
	View() *fsm.State
	Changed() <-chan struct{}
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// Metrics counts a link's work.
type Metrics interface {
	// Request takes the error of driver.Conn.Execute.
	Request(link string, err error)
	Snapshot(link string, ok bool)
	StuckCallCheck(link string)
}
