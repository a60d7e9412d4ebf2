package linkd

import (
	"context"
	"io"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/daemon"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/transport/api"
)

// Daemon is an opaque type that no function accepts or returns.
//
// Deprecated: Use Run to run a node.
type Daemon struct{}

// Reload connects a node to its configuration file. With the zero value, the node keeps the
// configuration that it was started with.
type Reload struct {
	When <-chan os.Signal               // each signal requests a reload
	Read func() (*config.Config, error) // reads the file
	File string                         // the file's name
}

// Faults are injected to prove that the drill detects them. The zero value injects none.
type Faults struct {
	SkipResync bool // a new leader assumes that nothing changed in the gap
	SpoilState bool // the node's state differs from the others'
	// CutOff names a file. While it exists, this node is partitioned from the others.
	CutOff string
	// DeadHosts names a file. The peers whose Raft addresses it lists accept no connection from this node.
	DeadHosts string
}

// Version is the release of this program.
func Version() string { return api.Version() }

// Build describes the source and toolchain of this program.
func Build() string { return api.Build() }

// NewLogger returns the node log that a configuration describes. A blocked output never
// blocks the node; Run flushes it before it returns.
func NewLogger(c *config.Config, output io.Writer) hclog.Logger { return daemon.NewLogger(c, output) }

// Run runs a node until ctx ends, then transfers leadership and stops. Any other end is an error.
func Run(ctx context.Context, c *config.Config, log hclog.Logger, reload Reload, faults Faults) error {
	return daemon.RunProcess(ctx, daemon.Options{Host: host.System(), Config: c, Logger: log, Reload: daemon.Reload(reload), Faults: daemon.Faults(faults)})
}

// RunOn is Run on a given host. It exists for this module's cluster simulator.
func RunOn(ctx context.Context, h host.Host, c *config.Config, log hclog.Logger, reload Reload, faults Faults) error {
	return daemon.Run(ctx, daemon.Options{Host: h, Config: c, Logger: log, Reload: daemon.Reload(reload), Faults: daemon.Faults(faults)})
}
