package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/clients/ivr"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// witnessRetry is the pause between a witness's attempts to drain itself.
const witnessRetry = 500 * time.Millisecond

// registration keeps this node's record in the replicated state up to date.
type registration struct {
	env       *environment
	node      *node.Node
	listeners *listeners.Set
	readiness *readiness
	checks    *diagnose.Checks

	done    chan struct{} // closed when run returns
	changed chan struct{} // holds a token while readvertise has yet to check the listeners
}

func newRegistration(env *environment, n *node.Node, set *listeners.Set, ready *readiness, checks *diagnose.Checks) *registration {
	return &registration{env: env, node: n, listeners: set, readiness: ready, checks: checks, done: make(chan struct{}), changed: make(chan struct{}, 1)}
}

// run registers the node, marks it ready, and waits for the cluster's configuration.
func (r *registration) run(ctx context.Context) {
	defer close(r.done)
	r.readiness.enter(awaitingLeader)
	if err := r.node.Register(ctx); err != nil {
		return
	}
	r.drainWitness(ctx)
	if err := r.listeners.OpenCTI(); err != nil {
		r.env.exit.fail(err)
		return
	}
	r.listenersChanged()
	r.env.Logger.Info("ready", "leader", r.node.Role().Leader())
	r.readiness.enter(registered)
	v, err := r.node.Replica().WaitFor(ctx, isConfigured)
	if err != nil {
		return
	}
	r.checks.LogAdvice(v, r.env.Logger)
}

// isConfigured reports whether the cluster has committed all of its initial configuration.
func isConfigured(v *fsm.State) bool { return v.ClusterID() != "" && !v.Seeding() }

// then delays a goroutine until run has returned.
func (r *registration) then(next func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		<-r.done
		next(ctx)
	}
}

// drainWitness drains a node that has role = "witness". To the rest of the cluster, a witness is an
// ordinary drained voter.
func (r *registration) drainWitness(ctx context.Context) {
	for ctx.Err() == nil && r.env.Config.IsWitness() && !r.node.Drained(r.env.id) {
		drain := &fsmpb.DrainNode{Id: r.env.id, Drained: true}
		_, err := r.node.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: drain}})
		if err == nil {
			return
		}
		clock.Sleep(ctx, witnessRetry)
	}
}

// listenersChanged wakes readvertise. It never blocks.
func (r *registration) listenersChanged() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// readvertise registers the node again whenever its listeners have changed.
func (r *registration) readvertise(ctx context.Context) {
	for {
		select {
		case <-r.changed:
		case <-ctx.Done():
			return
		}
		for ctx.Err() == nil && r.outdated() {
			if err := r.node.Register(ctx); err != nil {
				r.env.Logger.Debug("changed listeners not registered yet", "error", err)
			}
			clock.Sleep(ctx, time.Second)
		}
	}
}

func (r *registration) outdated() bool {
	self, isMember := r.node.Replica().View().Node(r.env.id)
	return isMember && !slices.Equal(self.Listeners, advertisedListeners(r.env.Config, r.listeners))
}

// advertisedListeners are the listeners that the node registers with the cluster.
func advertisedListeners(c *config.Config, set *listeners.Set) (all []string) {
	for _, l := range set.All() {
		switch o := l.Options.(type) {
		case cstaserver.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.Address)
		case ciscoserver.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.Address)
		case ivr.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.URL(advertisedAddress(c, l.Port)))
		}
	}
	return all
}
