package daemon

import (
	"context"

	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/daemon/listeners"
)

// parts lists everything that the daemon runs. The parts start from the top and stop from the
// bottom. ctx is the request to stop, which interrupts the wait for a cluster.
func (d *daemon) parts(ctx context.Context) []part {
	log, cluster := d.env.Logger, d.node.Group
	return []part{
		resource("shutdown deadline", d.shutdown.disarm),
		resource("data directory and ports", d.resources.close),
		healthServer(d.resources, d.readiness, log),
		service("DNS cache", func() func() { return d.resolver.Start(d.peers.failoverAddresses) }),
		service("monitor diagnostics", func() func() { return cluster.Replica().WatchFacts(d.checks.Monitors.Observe) }),
		resource("operator API connections to peers", d.peers.operators.close),
		resource("Raft and its port", d.stopNode),
		resource("tasks of listeners and data planes", d.supervisor.awaitTasks),
		step("handlers for peers", func() { handlePeerRequests(d.node.Port(), d.serving, d.disk, d.vault, d.operators.inbox) }),

		// A duty runs during each term in which this node leads, from fsm.OldestLevel on. The part "Raft" has further ones.
		d.duty("active links", d.planeRunner.leadClusterLinks),
		d.duty("deadlines", expireDeadlines(cluster, log)),
		d.duty("configuration changes", applyConfiguration(cluster, log)),
		d.duty("resync diagnostics", logUnsyncedParties(cluster, log)),
		d.duty("token binding", bindTokens(cluster, d.resources.secrets, log)),
		d.duty("webhooks", d.apps.webhooks.Lead),
		d.duty("cluster alarms", d.alarms.Lead),

		// These precede Raft, so that an operator can find out why a node has no cluster.
		step("readiness", func() { d.readiness.enter(awaitingPeers) }),
		goroutine("operator API", func(ctx context.Context) { d.supervisor.report("operator API", d.operators.serve(ctx)) }),
		goroutine("systemd start notification", d.startNotifier.run),
		goroutine("configuration reloads", d.reloader.run),
		goroutine("event rates", d.operators.service.CountRates),
		goroutine("disk monitor", d.disk.monitor.Run),
		goroutine("stalled-disk alarm", func(ctx context.Context) { d.alarms.RunDiskStalled(ctx, d.disk.stalled, d.disk.monitor.Changed) }),

		// This blocks until the node may use its data directory. It then runs what maintains the cluster itself.
		// Package group starts its share, because an island runs a second group without a daemon.
		//
		//   - Goroutines of group: the proposer, the leader watch, the duties' runner and Raft snapshots.
		//   - Duties of group: the feature level, log time and commit announcements.
		//   - Goroutines of node: the crash watch and its updates, admission, the directories' ages, the first
		//     election, and the comparisons of histories and state hashes.
		//   - Duties of node: the voters, reachability and probes of edges.
		{name: "Raft", start: func(context.Context) error { return startRaft(ctx, d.env, d.node) }},

		goroutine("memory pacing", func(ctx context.Context) { paceMemory(ctx, d.env, cluster) }),
		goroutine("no-leader alarm", d.alarms.RunNoLeader),
		d.servers("application listeners", d.apps.servers(&d.checks.AppShares)),
		goroutine("registration", d.registration.run),
		goroutine("listener advertisement", d.registration.then(d.registration.readvertise)),
		goroutine("old data of an edge in memory", d.registration.then(d.resources.data.vacate(d.env))),
		goroutine("application monitors", d.registration.then(d.apps.subscriber.Run)),
		goroutine("island crossings", func(ctx context.Context) { d.planes.crossings.Watch(ctx, cluster.Replica()) }),
		goroutine("data plane: links and CTI listeners", d.planeRunner.run),
		goroutine("sign-on desk", d.signOn.runDesk),
		d.servers("IVR listeners", d.signOn.ivrServers()),
		d.servers("SIP listeners", d.signOn.sipServers()),
	}
}

// duty is a part that the cluster's leader runs. It must precede the start of Raft.
func (d *daemon) duty(name string, duty group.Duty) part {
	return step(name, func() { d.node.Duty(duty) })
}

// servers is a part that serves one kind of listener, including those that a reload adds.
func (d *daemon) servers(name string, build listeners.Factory) part {
	return part{name: name, start: func(ctx context.Context) error {
		d.supervisor.serve(ctx, d.resources.listeners, build)
		return nil
	}}
}

// stopNode records the cluster and its addresses, which a rejoin needs, and stops Raft.
func (d *daemon) stopNode() error {
	d.history.members = d.node.Others()
	d.history.origin = d.node.Origin()
	return d.node.Stop()
}
