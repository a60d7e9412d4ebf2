package daemon

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/holdline/holdline/linkd/store"
	"github.com/prometheus/client_golang/prometheus"
)

// dataDirectory is the node's Raft data.
type dataDirectory struct {
	path  string
	store *store.Store
	// damage is why the directory cannot be read, or empty. If it is set, store is an empty one in
	// memory, with which the node only requests its removal from the cluster.
	damage string
}

func openDataDirectory(env *environment, metrics prometheus.Registerer) (_ *dataDirectory, err error) {
	dir := &dataDirectory{path: env.Config.Node.DataDir}
	options := store.Options{
		Logs: store.LogStore(env.Config.Node.LogStore), Clock: env.Host.Clock, Metrics: metrics, Logger: env.Logger.Named("store"),
		OnFailed: func(op string, err error) { env.exit.fatal(dir.failure(op, err)) },
	}
	if env.simulated() {
		env.Host.Simulation.Disk(&options)
	}
	dir.store, err = store.Open(dir.path, options)
	switch {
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

// failure adds the remedy to the error of a disk operation.
func (d *dataDirectory) failure(op string, err error) error {
	remedy := "free disk space or repair the disk, and restart linkd"
	if op == store.Read || op == store.ReadSnapshot {
		remedy = "restart linkd: it checks its data and rejoins if necessary"
	}
	return fmt.Errorf("the disk under %s fails (%s: %w); exiting so that another node can lead: %s", d.path, op, err, remedy)
}

// defect is why the node must not use this data, or empty.
func (d *dataDirectory) defect() string { return cmp.Or(d.damage, store.Condemned(d.path)) }
