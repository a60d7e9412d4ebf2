package linkd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/internal/cluster/recovery"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/internal/process"
	"github.com/holdline/holdline/linkd/node"
	"github.com/holdline/holdline/linkd/store"
)

// Recover restarts a cluster from this node's data, after most voters have permanently lost theirs.
// It prints the consequences, and changes nothing unless confirm returns true.
func Recover(ctx context.Context, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) error {
	return RecoverOn(ctx, host.System(), c, log, out, confirm)
}

// RecoverOn is Recover on a given host. It exists for this module's tests on virtual time.
func RecoverOn(ctx context.Context, h host.Host, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) (err error) {
	defer flush(log, time.Second)
	d := &Daemon{c: c, host: h, log: log, failed: make(chan error, 1)}
	return recovery.Recover(ctx, c, d.openOffline, log, out, confirm)
}

// openOffline builds a node that can query its peers, and returns it with its Raft port.
func (d *Daemon) openOffline(disk *store.Store) (_ *node.Node, _ io.Closer, err error) {
	d.store = disk
	if d.failover, err = failover.New(nil); err != nil {
		return nil, nil, err
	}
	port, err := d.host.Listen(d.here(d.c.Node.RaftListen))
	if err != nil {
		return nil, nil, fmt.Errorf("open node.raft_listen: %w", err)
	}
	if d.node, err = node.New(d.nodeOptions(port)); err != nil {
		_ = port.Close()
		return nil, nil, err
	}
	return d.node, port, nil
}

// Rejoin has a node set its data aside and join its cluster again, as soon as the other members have
// a quorum without it: at once if it is running, or else when it starts.
func Rejoin(c *config.Config) error { return recovery.Rejoin(c) }

// errRejoin ends a run of the daemon. The next run starts with an empty data directory.
var errRejoin = errors.New("restarting with an empty data directory")

// unfit is why the node must not use its data, or empty.
func (d *Daemon) unfit() string { return cmp.Or(d.damage, store.Condemned(d.c.Node.DataDir)) }

// discard ends this run once the cluster has removed the member.
func (d *Daemon) discard(why string, leave func() error) error {
	err := recovery.Discard(d.c.Node.DataDir, why, leave)
	if err == nil {
		d.again(errRejoin)
	}
	return err
}

// ActAsOwner has root continue as the user that owns a data directory, who could not use the files
// that root creates there. With onlyIfSole, it remains root where a node may be meant to run as
// root: in an empty directory, such as a container's volume, or one with files of several users.
func ActAsOwner(dir string, onlyIfSole bool, notes io.Writer) error {
	return process.ActAsOwner(dir, onlyIfSole, notes)
}
