package daemon

import (
	"context"
	"net"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/linkd/daemon/host/partition"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/daemon/recovery"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/raftnet"
)

// nodeDeps connect the cluster member to the rest of the daemon.
type nodeDeps struct {
	dial     dnscache.Dialer
	serving  *serving
	history  *history
	contacts *activity.Register
	rank     func() int // see electionRank
	rejoin   func()     // stops the daemon, so that the data can be set aside
}

// newNode builds the cluster member. Its port accepts peers at once, but Raft does not run yet.
func newNode(ctx context.Context, env *environment, res *resources, deps nodeDeps) (*node.Node, error) {
	o := nodeOptions(env, res.data.store, res.ports.raft, res.failover)
	o.Self.ApiAddress = advertisedAddress(env.Config, res.ports.api)
	o.Self.HttpAddress = advertisedAddress(env.Config, res.ports.http)
	o.Listeners = func() []string { return advertisedListeners(env.Config, res.listeners) }
	o.Dial = deps.dial
	o.Known, o.Origin = deps.history.members, deps.history.origin
	o.DiskLineage = res.data.diskLineage
	o.LastServed = deps.contacts.LastServed
	o.Standing = deps.rank
	o.HotStandby = func() bool { return deps.serving.links().AllHot() }
	o.LeaderSuspected = func() { deps.serving.links().LeaderSuspected() }
	o.WaitHandedOver = func(ctx context.Context) { deps.serving.links().WaitHandedOver(ctx) }
	o.Unfit = res.data.defect
	o.RejoinRequested = res.data.rejoinRequested
	o.Renounce = func(why string, leave func() error) error {
		err := recovery.Discard(res.data.path, why, leave)
		if err == nil {
			deps.rejoin()
		}
		return err
	}
	if file := env.Faults.CutOff; file != "" {
		injector := partition.New(ctx, env.Host, file)
		o.Dial = injector.Dial
		o.Listener = injector.Listener(o.Listener)
	}
	if file := env.Faults.DeadHosts; file != "" {
		o.Dial = partition.WithDeadHosts(o.Dial, file)
	}
	return node.New(o)
}

// nodeOptions are the options that a running node and a recovery have in common.
func nodeOptions(env *environment, data *store.Store, port net.Listener, timeline *failover.Recorder) node.Options {
	c := env.Config
	o := node.Options{
		ID: c.Node.ID, Site: c.Node.Site, Store: data, Clock: env.Host.Clock, Logger: env.Logger,
		Listener: port, Advertise: c.Node.RaftAdvertise, Dial: env.Host.Connect, Secret: c.Secret(), Open: c.Node.Insecure,
		Seed: provision.Seed(c.Shared()), Settings: provision.Settings(c.Shared()),
		EntryBytes: c.Limits.EntryBytes, Handshakes: c.Limits.HandshakesPending,
		Failover: timeline, Fatal: env.exit.fatal, SpoilState: env.Faults.SpoilState,
		Self: &fsmpb.Node{
			Id: c.Node.ID, Site: c.Node.Site, RaftAddress: c.Node.RaftAdvertise, Version: api.Version(), Edge: c.IsEdge(),
			Level: levelhold.Offered(env.heldLevel, c.IsEdge()),
		},
	}
	o.Timing, _ = group.TimingProfile(c.Node.Timing) // package config has checked the name
	for _, peer := range c.Cluster.Peers {
		o.Peers = append(o.Peers, node.Peer{ID: peer.ID, Address: peer.Address})
	}
	if t := c.TLS; t != nil {
		o.TLS = &raftnet.TLSFiles{Cert: t.Cert, Key: t.Key, CA: t.CA}
	}
	return o
}

// electionRank is how well this node could lead. A higher rank is better.
func electionRank(drained bool, disk *diskWatch, s *serving) int {
	switch {
	case drained || disk.slow():
		return -1
	case s.isIsland():
		return 0 // it has to end its island first
	}
	return s.links().Standing()
}

func startRaft(ctx context.Context, env *environment, n *node.Node) error {
	if err := n.Start(ctx); err != nil {
		return err
	}
	if env.simulated() {
		env.Host.Simulation.Started(n)
	}
	return nil
}

// paceMemory tunes the process's garbage collector until ctx ends.
func paceMemory(ctx context.Context, env *environment, cluster *group.Group) {
	if !env.simulated() {
		process.PaceMemory(ctx, func() uint64 { return webhook.BacklogMemory(cluster.Replica().View()) })
	}
}
