package linkd

import (
	"context"
	"io"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/cluster/recovery"
	"github.com/holdline/holdline/linkd/internal/daemon"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/internal/process"
)

// Recover restarts a cluster from this node's data, after most voters have permanently lost theirs.
// It prints the consequences, and changes nothing unless confirm returns true.
func Recover(ctx context.Context, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) error {
	return RecoverOn(ctx, host.System(), c, log, out, confirm)
}

// RecoverOn is Recover on a given host. It exists for this module's tests on virtual time.
func RecoverOn(ctx context.Context, h host.Host, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) error {
	return daemon.Recover(ctx, daemon.Options{Host: h, Config: c, Logger: log}, out, confirm)
}

// Rejoin has a node set its data aside and join its cluster again, as soon as the other members have
// a quorum without it: at once if it is running, or else when it starts.
func Rejoin(c *config.Config) error { return recovery.Rejoin(c) }

// ActAsOwner has root continue as the user that owns a data directory, who could not use the files
// that root creates there. With onlyIfSole, it remains root where a node may be meant to run as
// root: in an empty directory, such as a container's volume, or one with files of several users.
func ActAsOwner(dir string, onlyIfSole bool, notes io.Writer) error {
	return process.ActAsOwner(dir, onlyIfSole, notes)
}
