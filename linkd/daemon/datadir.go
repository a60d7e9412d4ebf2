package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/recovery"
	"github.com/prometheus/client_golang/prometheus"
)

// dataDirectory is the node's Raft data.
type dataDirectory struct {
	path  string
	store *store.Store
	// damage is why the directory cannot be read, or empty. If it is set, store is an empty one in
	// memory, with which the node only requests its removal from the cluster.
	damage string
	// fault is why an edge does not use its disk, or nil. If it is set, store is in memory.
	fault error
	// diskLineage is the lineage of the edge's data on the disk. It is zero unless fault is set.
	diskLineage store.Lineage
	// vacated is set once such an edge has no old data on the disk.
	vacated atomic.Bool
}

func openDataDirectory(env *environment, metrics prometheus.Registerer) (_ *dataDirectory, err error) {
	dir := &dataDirectory{path: env.Config.Node.DataDir}
	options := store.Options{
		Logs: store.LogStore(env.Config.Node.LogStore), Clock: env.Host.Clock, Metrics: metrics, Logger: env.Logger.Named("store"),
		OnFailed: func(op string, err error) { env.exit.fatal(diskFailure(env, op, err)) },
	}
	if env.simulated() {
		env.Host.Simulation.Disk(&options)
	}
	dir.store, err = openStore(env, options)
	switch {
	case env.Config.IsEdge() && edgedisk.IsFault(err):
		env.Logger.Warn("data directory is unusable: this edge runs from memory", "error", err)
		dir.fault = err
		dir.store = edgedisk.Memory(options)
		dir.diskLineage = edgedisk.Lineage(dir.path)
	case errors.Is(err, store.ErrDamaged):
		dir.damage = err.Error()
		dir.store = store.Memory(options)
		dir.store.Joins = true
	case err != nil:
		return nil, err
	}
	if err := dir.store.Belongs(env.id); err != nil {
		return nil, errors.Join(err, dir.store.Close())
	}
	return dir, nil
}

func openStore(env *environment, options store.Options) (*store.Store, error) {
	path := env.Config.Node.DataDir
	if env.Config.IsEdge() {
		if err := edgedisk.Check(path); err != nil {
			return nil, err
		}
	}
	return store.Open(path, options)
}

// edgeExit explains an edge's exit for its disk. A running Raft cannot change its store.
const edgeExit = "exiting: at its next start, this edge runs from memory if the disk still fails"

// diskFailure adds the remedy to the error of a disk operation.
func diskFailure(env *environment, op string, err error) error {
	next := "exiting so that another node can lead: free disk space or repair the disk, and restart linkd"
	switch {
	case env.Config.IsEdge():
		next = edgeExit
	case op == store.Read || op == store.ReadSnapshot:
		next = "exiting so that another node can lead: restart linkd: it checks its data and rejoins if necessary"
	}
	return fmt.Errorf("the disk under %s fails (%s: %w); %s", env.Config.Node.DataDir, op, err, next)
}

// defect is why the node must not use this data, or empty. A mark from before a start in memory concerns
// only the old data, and goes aside with it.
func (d *dataDirectory) defect() string {
	if d.fault != nil && !d.vacated.Load() {
		return ""
	}
	return cmp.Or(d.damage, store.Condemned(d.path))
}

func (d *dataDirectory) rejoinRequested() bool { return d.defect() == recovery.Requested }

// vacate sets aside the data that an edge in memory has replaced, so that its next start can use the disk.
func (d *dataDirectory) vacate(env *environment) func(context.Context) {
	return func(ctx context.Context) {
		if d.fault != nil {
			edgedisk.SetAside(ctx, d.path, env.id, env.Logger)
			d.vacated.Store(ctx.Err() == nil)
		}
	}
}

// setAside empties the data directory for a rejoin. An edge's data is outdated after each run from memory,
// which casts no suspicion on its host.
func setAside(c *config.Config) (string, error) {
	dir := c.Node.DataDir
	if c.IsEdge() && store.Condemned(dir) == node.OutdatedCopy {
		return edgedisk.Replace(dir)
	}
	if err := edgedisk.DeleteOutdated(dir); err != nil { // it may be from the cluster that the edge now leaves
		return "", err
	}
	return store.SetAside(dir)
}
