package linkd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/node"
	"github.com/holdline/holdline/linkd/store"
)

// Recover begins a cluster anew with what this node has, after a majority of its disks was
// lost for good. It shows what that means, and does it if confirm says so.
func Recover(ctx context.Context, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) error {
	return RecoverOn(ctx, host.System(), c, log, out, confirm)
}

// RecoverOn is Recover on a given host. It exists for this module's tests on virtual time.
func RecoverOn(ctx context.Context, h host.Host, c *config.Config, log hclog.Logger, out io.Writer, confirm func() bool) (err error) {
	defer flush(log, time.Second)
	if c.IsEdge() {
		return fmt.Errorf("node %s is an edge and cannot lead: to recover from its data, remove role from its file and list it as a peer", c.Node.ID)
	}
	d := &Daemon{c: c, host: h, log: log, failed: make(chan error, 1)}
	if _, err := os.Stat(c.Node.DataDir); err != nil { // Open would create it
		return fmt.Errorf("node %s has no data to recover from: %w", c.Node.ID, err)
	}
	if d.store, err = store.Open(c.Node.DataDir, store.Options{Logs: store.LogStore(c.Node.LogStore), Logger: log}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.store.Close()) }()
	if err := d.store.Belongs(c.Node.ID); err != nil {
		return err
	}
	has, err := node.ReadRemains(d.store)
	if err != nil {
		return fmt.Errorf("read the Raft data of node %s: %w", c.Node.ID, err)
	}
	port, err := d.host.Listen(d.here(c.Node.RaftListen))
	if err != nil {
		return fmt.Errorf("open node.raft_listen: %w", err)
	}
	defer port.Close()
	if d.failover, err = failover.New(nil); err != nil {
		return err
	}
	if d.node, err = node.New(d.nodeOptions(port)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.node.Stop()) }()
	others, err := d.node.Lost(ctx, has)
	if err != nil {
		return err
	}
	at := time.UnixMilli(has.State.TimeMS())
	fmt.Fprintf(out, "%s has the cluster's state as of %s, %s ago: Raft log entry %d, %d calls, %d client sessions.\n",
		c.Node.ID, at.UTC().Format("2006-01-02 15:04:05 MST"), time.Since(at).Round(time.Second), has.State.Index(), has.State.CallCount(), count(has.State.Sessions()))
	for _, o := range others {
		fmt.Fprintf(out, "  %s\n", o)
	}
	fmt.Fprintf(out, "\nThe cluster will restart with this node as its only member. Calls are resynced from the switch; other later changes are lost.\n"+
		"Make sure that the other nodes are stopped. If they are only unreachable, they may still be serving, which would cause a split brain.\n"+
		"Afterwards, run linkd rejoin on each of their hosts.\n")
	if !confirm() {
		return errors.New("nothing was changed")
	}
	if err := store.Pardon(c.Node.DataDir); err != nil { // or it would wait for a majority to rejoin
		return fmt.Errorf("cancel this node's pending rejoin: %w", err)
	}
	if err := d.node.Recover(has); err != nil {
		return fmt.Errorf("recover the cluster: %w", err)
	}
	fmt.Fprintf(out, "Done. Start linkd on this host, then run linkd rejoin on %s.\n", strings.Join(d.others(), " and "))
	return nil
}

// others are the nodes in the file but this one.
func (d *Daemon) others() (ids []string) {
	for _, p := range d.c.Cluster.Peers {
		if p.ID != d.c.Node.ID {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func count[T any](all func(func(T) bool)) (n int) {
	for range all {
		n++
	}
	return n
}
