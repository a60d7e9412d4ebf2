package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
)

// Recover restarts the cluster from this node's data. It prints the consequences, and changes
// nothing unless confirm returns true. open builds the node on its store, without starting Raft.
func Recover(ctx context.Context, c *config.Config, open func(*store.Store) (*node.Node, io.Closer, error), log hclog.Logger, out io.Writer, confirm func() bool) (err error) {
	if c.IsEdge() {
		return fmt.Errorf("node %s is an edge and cannot lead: to recover from its data, remove role from its file and list it as a peer", c.Node.ID)
	}
	if _, err := os.Stat(c.Node.DataDir); err != nil { // Open would create it
		return fmt.Errorf("node %s has no data to recover from: %w", c.Node.ID, err)
	}
	disk, err := store.Open(c.Node.DataDir, store.Options{Logs: store.LogStore(c.Node.LogStore), Logger: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	if err := disk.Belongs(c.Node.ID); err != nil {
		return err
	}
	has, err := node.ReadRemains(disk)
	if err != nil {
		return fmt.Errorf("read the Raft data of node %s: %w", c.Node.ID, err)
	}
	n, port, err := open(disk)
	if err != nil {
		return err
	}
	defer port.Close()
	defer func() { err = errors.Join(err, n.Stop()) }()
	others, err := n.Survey(ctx, has)
	if err != nil {
		return err
	}
	at := time.UnixMilli(has.State.WallMS(has.State.TimeMS()))
	fmt.Fprintf(out, "%s has the cluster's state as of %s, %s ago: Raft log entry %d, %d calls, %d client sessions.\n",
		c.Node.ID, at.UTC().Format("2006-01-02 15:04:05 MST"), time.Since(at).Round(time.Second), has.State.Index(), has.State.CallCount(), count(has.State.Sessions()))
	for _, o := range others {
		fmt.Fprintf(out, "  %s\n", o.Report)
	}
	fmt.Fprintf(out, "\nThe cluster will restart with this node as its only voter. Calls are resynced from the switch; other later changes are lost.\n"+
		"Make sure that the other voters and spares are stopped. If they are only unreachable, they may still be serving, which would cause a split brain.\n"+
		"Afterwards, they and the edges must rejoin. This command then names those that need linkd rejoin.\n")
	if slices.ContainsFunc(others, func(o node.Survivor) bool { return o.Copy }) {
		fmt.Fprintln(out, "Nodes whose data the cluster has rejected can keep running.")
	}
	if !confirm() {
		return errors.New("nothing was changed")
	}
	if err := store.Pardon(c.Node.DataDir); err != nil { // or it would wait for a majority to rejoin
		return fmt.Errorf("cancel this node's pending rejoin: %w", err)
	}
	if err := n.Recover(has); err != nil {
		return fmt.Errorf("recover the cluster: %w", err)
	}
	fmt.Fprintf(out, "Done. %s\n", nextSteps(others))
	return nil
}

// nextSteps names every node that must rejoin.
func nextSteps(others []node.Survivor) string {
	var names []string
	for _, o := range others {
		switch {
		case o.Blank, o.Copy: // it joins by itself
		case o.Edge:
			names = append(names, "edge "+o.ID)
		default:
			names = append(names, o.ID)
		}
	}
	if len(names) == 0 {
		return "Start linkd on this host."
	}
	return "Start linkd on this host, then run linkd rejoin on " + strings.Join(names, " and ") + "."
}

func count[T any](all func(func(T) bool)) (n int) {
	for range all {
		n++
	}
	return n
}
