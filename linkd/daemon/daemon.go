package daemon

import (
	"context"
	"errors"
	"net"

	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/operator/alarms"
	"github.com/holdline/holdline/transport/api/apipb"
)

// daemon holds the components that parts lists, in the order of their construction. It lasts as
// long as one data directory, and no field changes after newDaemon.
type daemon struct {
	env       *environment
	history   *history
	resources *resources
	resolver  *dnscache.Cache
	serving   *serving
	node      *node.Node

	supervisor    *supervisor
	peers         *peers
	vault         *secret.Vault
	disk          *diskWatch
	planes        *planeFactory
	planeRunner   *planeRunner
	signOn        *signOn
	apps          *apps
	readiness     *readiness
	alarms        *alarms.Alarms
	checks        *diagnose.Checks
	registration  *registration
	reloader      *reloader
	operators     *operatorAPI
	startNotifier *startNotifier
	shutdown      *shutdown
}

// newDaemon opens the data directory and the ports, and builds the components. The caller must then
// call run, which closes them. The node calls rejoin once its data is to be set aside.
func newDaemon(ctx context.Context, env *environment, kept *history, rejoin func()) (*daemon, error) {
	res, err := openResources(env)
	if err != nil {
		return nil, err
	}
	d := &daemon{env: env, history: kept, resources: res, resolver: &dnscache.Cache{Lookup: net.DefaultResolver.LookupHost}, serving: newServing()}
	contacts := new(activity.Register)
	dial := d.resolver.Dialer(env.Host.Connect)
	d.node, err = newNode(ctx, env, res, nodeDeps{
		dial: dial, serving: d.serving, history: kept, contacts: contacts, rejoin: rejoin,
		// The disk watch needs the node, so it is built later. No election precedes the start of Raft.
		rank: func() int { return electionRank(d.node.Drained(env.id), d.disk, d.serving) },
	})
	if err != nil {
		return nil, errors.Join(err, res.close())
	}
	if err := d.build(ctx, dial, contacts); err != nil {
		return nil, errors.Join(err, d.node.Stop(), res.close())
	}
	return d, nil
}

// build constructs the components that depend on the node. It starts none of them.
func (d *daemon) build(ctx context.Context, dial dnscache.Dialer, contacts *activity.Register) (err error) {
	env, res, n := d.env, d.resources, d.node
	d.supervisor = newSupervisor(ctx, env.Logger, env.exit.fail)
	d.peers = newPeers(env.Config, n)
	d.vault = secret.New(env.id, d.peers.fetchSecrets)
	d.disk = newDiskWatch(env, res.data.store, n, d.peers, d.serving)

	// Switches and clients.
	d.planes = &planeFactory{
		env: env, node: n, peers: d.peers, supervisor: d.supervisor, listeners: res.listeners, metrics: res.metrics,
		dial: dial, slowDisk: d.disk.slow, vault: d.vault, trace: d.history.trace, activity: contacts,
	}
	d.serving.switchTo(d.planes.build(n.Group, res.failover))
	d.planeRunner = newPlaneRunner(env, res, n, d.planes, d.serving)
	d.signOn = newSignOn(env, d.serving, res.failover, contacts)
	d.apps, err = newApps(env, res, n.Group, d.serving, contacts)
	if err != nil {
		return err
	}

	// Operators. Alarms are raised from the status, which also lists them, so status is bound late.
	status := func(ctx context.Context) (*apipb.StatusResponse, error) { return d.operators.status(ctx) }
	failovers := func(ctx context.Context) []*apipb.PastFailover { return d.operators.failovers(ctx) }
	d.readiness = newReadiness(env.Config, n, d.serving.isIsland)
	d.alarms = newAlarms(env, n.Group, status, failovers)
	d.checks = newChecks(env, checksDeps{
		node: n, data: res.data, disk: d.disk.monitor, resolver: d.resolver, serving: d.serving,
		readiness: d.readiness, alarms: d.alarms, webhooks: d.apps.webhooks, activity: contacts, history: d.history,
	})
	d.registration = newRegistration(env, n, res.listeners, d.readiness, d.checks)
	d.reloader = newReloader(env, n.Replica().View, res.listeners, d.checks, func(file *config.Config) {
		d.history.logbook.Level().File(file.Node.LogLevel)
		d.apps.reconfigure()
		n.Port().ReadTLS()
		res.listeners.ReadTLS()
		d.serving.links().RetryFailed()
		d.registration.listenersChanged()
	})
	d.operators = newOperatorAPI(env, res, operatorDeps{
		node: n, peers: d.peers, serving: d.serving, readiness: d.readiness, alarms: d.alarms,
		checks: d.checks, reloader: d.reloader, history: d.history, activity: contacts, indexes: &d.apps.indexes,
	})

	// Start and stop.
	layout := observeLayout(n.Replica().View, status)
	d.startNotifier = &startNotifier{env: env, cluster: n.Group, readiness: d.readiness, layout: layout}
	d.shutdown = &shutdown{env: env, node: n, serving: d.serving, readiness: d.readiness, layout: layout}
	return registerMetrics(res.metrics, n, d.serving, d.alarms, status)
}
