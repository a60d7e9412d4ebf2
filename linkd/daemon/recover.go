package daemon

import (
	"context"
	"io"
	"time"

	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/daemon/recovery"
)

// Recover runs recovery.Recover with a node that can query its peers, but never starts Raft.
func Recover(ctx context.Context, o Options, out io.Writer, confirm func() bool) error {
	defer flushLog(o.Logger, time.Second)
	env := newEnvironment(o)
	open := func(data *store.Store) (*node.Node, io.Closer, error) {
		timeline, err := failover.New(nil)
		if err != nil {
			return nil, nil, err
		}
		port, err := listen(env, "node.raft_listen", o.Config.Node.RaftListen)
		if err != nil {
			return nil, nil, err
		}
		n, err := node.New(nodeOptions(env, data, port, timeline))
		if err != nil {
			_ = port.Close()
			return nil, nil, err
		}
		return n, port, nil
	}
	return recovery.Recover(ctx, o.Config, open, o.Logger, out, confirm)
}
