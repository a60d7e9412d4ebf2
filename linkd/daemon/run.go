package daemon

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/operator/logbook"
)

// Options describe a node. Host, Config and Logger must be set.
type Options struct {
	Host   host.Host
	Config *config.Config // as the node was started; a reload does not modify it
	Logger hclog.Logger
	Reload Reload
	Faults Faults

	heldLevel uint32 // 0: the process has no hold
}

// Reload connects a node to its configuration file. With the zero value, the node keeps the
// configuration that it was started with.
type Reload struct {
	When <-chan os.Signal               // each signal requests a reload
	Read func() (*config.Config, error) // reads the file
	File string                         // the file's name
}

// Faults are injected to prove that the drill detects them. The zero value injects none.
type Faults struct {
	// SkipResync makes a new leader assume that nothing changed in the gap.
	SkipResync bool
	// SpoilState makes the node's state differ from the others'.
	SpoilState bool
	// CutOff names a file. While it exists, this node is partitioned from the others.
	CutOff string
	// DeadHosts names a file. The peers whose Raft addresses it lists accept no connection from this node.
	DeadHosts string
}

// errRejoin stops a daemon whose data is to be set aside.
var errRejoin = errors.New("restarting with an empty data directory")

// RunProcess is Run for a node that has the process to itself.
func RunProcess(ctx context.Context, o Options) error {
	defer flushLog(o.Logger, time.Second)
	stopFeeding := feedWatchdog(o.Logger)
	defer stopFeeding()
	if err := process.HugePages(); err != nil { // only possible before the memory is in use
		o.Logger.Info("huge pages unavailable: peers will detect a crash of this process some tens of milliseconds later", "why", err)
	}
	for _, warning := range o.Config.Warnings() {
		o.Logger.Warn("configuration file has a probable mistake", "warning", warning)
	}
	held, err := levelhold.Parse(os.Getenv(levelhold.Variable))
	if err != nil {
		return err
	}
	o.heldLevel = held
	return Run(ctx, o)
}

// Run runs a node until ctx ends, then transfers leadership and stops. A node that must not use its
// data sets it aside and starts again, within this call.
func Run(ctx context.Context, o Options) error {
	kept := newHistory(o.Logger)
	for {
		env := newEnvironment(o)
		err := runOnce(ctx, env, kept)
		if !errors.Is(err, errRejoin) {
			return err
		}
		o.Config = env.currentConfig()
		if store.Condemned(o.Config.Node.DataDir) == node.OtherHistory {
			kept.diverged = time.Now()
		}
		aside, err := setAside(o.Config)
		if err != nil {
			return err
		}
		if o.Reload.Read != nil {
			if file, err := o.Reload.Read(); err == nil {
				o.Config = file // peers may have moved since this node was started
			}
		}
		o.Logger.Warn("restarting with an empty data directory; the old data is set aside", "in", aside)
		o.Faults = Faults{}
	}
}

func runOnce(ctx context.Context, env *environment, kept *history) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d, err := newDaemon(ctx, env, kept, func() { cancel(errRejoin) })
	if err != nil {
		return err
	}
	return d.run(ctx)
}

// run starts the parts, serves until ctx ends or a part fails, and stops them.
func (d *daemon) run(ctx context.Context) error {
	return d.supervisor.run(d.parts(ctx), func(work context.Context) error {
		var failure error
		select {
		case failure = <-d.env.exit.failures:
		case <-ctx.Done():
		}
		d.shutdown.allow(stopTime)
		if failure != nil || errors.Is(context.Cause(ctx), host.ErrKilled) {
			return failure
		}
		d.shutdown.switchOver(work)
		if errors.Is(context.Cause(ctx), errRejoin) {
			return errRejoin
		}
		return nil
	})
}

// history is the state that a node keeps when it starts again with an empty data directory.
type history struct {
	logbook  *logbook.Book
	trace    *trace.Ring
	members  []string    // the other members' Raft addresses when the previous daemon stopped
	origin   node.Origin // its cluster at that time
	diverged time.Time   // when the node last set another history aside; zero: never
}

func newHistory(log hclog.Logger) *history {
	return &history{logbook: logbook.New(log), trace: trace.New(trace.Kept)}
}
