package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/island"
	"github.com/holdline/holdline/linkd/cluster/node"
)

// planeRunner runs the node's data plane, and decides which Raft group it serves from. That is the
// cluster, except while the node is partitioned and a switch names it as its island.
type planeRunner struct {
	env       *environment
	resources *resources
	node      *node.Node
	planes    *planeFactory
	serving   *serving
	// activeLinks has one slot. The cluster's leader or the island holds it, so that the two never
	// have active links in this process at the same time.
	activeLinks chan struct{}
}

func newPlaneRunner(env *environment, res *resources, n *node.Node, planes *planeFactory, s *serving) *planeRunner {
	return &planeRunner{env: env, resources: res, node: n, planes: planes, serving: s, activeLinks: make(chan struct{}, 1)}
}

// lockLinks returns false if ctx ends first.
func (r *planeRunner) lockLinks(ctx context.Context) bool {
	select {
	case r.activeLinks <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (r *planeRunner) unlockLinks() { <-r.activeLinks }

// leadClusterLinks is the leader's duty to hold the active links. It first waits for this node's
// island to end.
func (r *planeRunner) leadClusterLinks(ctx context.Context, term uint64) error {
	if !r.lockLinks(ctx) {
		return nil
	}
	defer r.unlockLinks()
	return r.serving.links().Lead(ctx, term)
}

// run alternates between the cluster and an island until ctx ends.
func (r *planeRunner) run(ctx context.Context) {
	defer r.resources.listeners.ClosePorts() // or new clients would wait for another plane
	for {
		stop := r.planes.start(ctx, r.serving.plane())
		state, behind := r.awaitPartition(ctx)
		stop()
		if state == nil {
			return
		}
		r.runIsland(ctx, state, behind)
	}
}

// awaitPartition waits until this node must become an island. It then locks the links and returns
// the results of latestState. It returns nil when ctx ends.
func (r *planeRunner) awaitPartition(ctx context.Context) (state *fsm.State, behind bool) {
	role := r.node.Role()
	for ctx.Err() == nil {
		changed := role.Changed()
		if role.Isolated() && r.node.Outside() == "" {
			if !r.lockLinks(ctx) {
				break
			}
			state, behind = r.latestState()
			if role.Isolated() && fsm.IslandIndex(state, r.env.id, 0) != 0 {
				return state, behind
			}
			r.unlockLinks()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil, false
}

// latestState is the state that an island starts from. behind reports that this process has never
// caught up with the cluster.
func (r *planeRunner) latestState() (state *fsm.State, behind bool) {
	applied := r.node.Replica().View()
	if self, _ := applied.Node(r.env.id); self.GetBootId() == r.node.Port().BootID() {
		return applied, false
	}
	stored, err := node.ReadRemains(r.resources.data.store) // without a leader, Raft applies none of its log
	if err != nil {
		return applied, true
	}
	return stored.State, true
}

// runIsland serves from an island until the partition ends. The caller has locked the links. On
// return they are unlocked, and the current plane is a new one of the cluster.
func (r *planeRunner) runIsland(ctx context.Context, state *fsm.State, behind bool) {
	r.planes.crossings.Cross(state, r.env.id)
	i, err := r.startIsland(ctx, state, behind)
	if err != nil {
		if ctx.Err() == nil {
			r.env.Logger.Error("cannot start serving as an island", "error", err)
			r.awaitLeader(ctx)
		}
		r.returnToCluster()
		return
	}
	left := false
	for !left && ctx.Err() == nil {
		r.serveIsland(ctx, i)
		left = r.mergeIsland(ctx, i)
	}
	if !left {
		r.returnToCluster()
	}
	if err := i.End(); err != nil {
		r.env.Logger.Warn("island did not shut down cleanly", "error", err)
	}
}

// startIsland starts a Raft group whose only voter is this node.
func (r *planeRunner) startIsland(ctx context.Context, state *fsm.State, behind bool) (*island.Island, error) {
	env, log := r.env, r.env.Logger
	// Log time continues from the last entry. After a restart, that may be where an earlier island began.
	offset := state.WallMS(state.TimeMS()) - state.TimeMS()
	now := max(r.node.Replica().NowMS(), state.TimeMS(), env.Host.Clock.Now().UnixMilli()-offset)
	i, err := island.New(island.Options{
		Self: r.node.Self(), State: state, Behind: behind, NowMS: now, Clock: env.Host.Clock, Logger: log.Named("island"), Fatal: env.exit.fatal,
	})
	if err != nil {
		return nil, err
	}
	i.Duty(expireDeadlines(i.Group, log))
	i.Duty(logUnsyncedParties(i.Group, log))
	if err := i.Begin(ctx); err != nil {
		return nil, errors.Join(err, i.End())
	}
	for sw := range i.Replica().View().AloneOn(env.id) {
		log.Warn("partitioned: serving the switch as an island", "switch", sw.Name)
	}
	return i, nil
}

// serveIsland runs a data plane on the island until the cluster's leader responds, or ctx ends.
func (r *planeRunner) serveIsland(ctx context.Context, i *island.Island) {
	plane := r.planes.build(i.Group, i.Failover)
	r.serving.switchTo(plane)
	stop := r.planes.start(ctx, plane)
	term, resign := context.WithCancel(ctx)
	var leading sync.WaitGroup
	leading.Go(func() { r.planes.supervisor.report("links", plane.links.Lead(term, i.Late().CurrentTerm())) })
	r.awaitLeader(ctx)
	resign()
	leading.Wait()
	stop()
	r.planes.crossings.Cross(i.Replica().View(), r.env.id)
}

// mergeIsland offers the island's calls to the cluster, and returns to the cluster. If another
// partition or the end of ctx interrupts it, the node remains an island and left is false.
func (r *planeRunner) mergeIsland(ctx context.Context, i *island.Island) (left bool) {
	ctx, cancel := untilIsolated(ctx, r.node.Role())
	defer cancel()
	if err := r.serving.pauseProposals(ctx); err != nil {
		return false
	}
	defer r.serving.resumeProposals()
	err := i.Return(ctx, r.node.Log(), r.node.Replica())
	switch {
	case err == nil:
		r.env.Logger.Info("island calls merged into the cluster")
	case ctx.Err() != nil:
		return false
	default:
		r.env.Logger.Error("the cluster rejected the island's calls: a resync will recover those on monitored devices", "error", err)
	}
	r.returnToCluster()
	return true
}

func (r *planeRunner) returnToCluster() {
	r.serving.switchTo(r.planes.build(r.node.Group, r.resources.failover))
	r.unlockLinks()
}

// awaitLeader returns once the cluster's leader has registered this node, or ctx ends.
func (r *planeRunner) awaitLeader(ctx context.Context) {
	role := r.node.Role()
	for ctx.Err() == nil {
		changed := role.Changed()
		if !role.Isolated() {
			connected, cancel := untilIsolated(ctx, role)
			err := r.node.Register(connected)
			cancel()
			if err == nil {
				return
			}
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

// untilIsolated returns a context that ends when the node is isolated.
func untilIsolated(ctx context.Context, role group.Role) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for ctx.Err() == nil {
			changed := role.Changed()
			if role.Isolated() {
				cancel()
			}
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	})
	return ctx, func() {
		cancel()
		watching.Wait()
	}
}
