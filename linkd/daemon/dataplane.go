package daemon

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// maxNotices bounds the peers for which one kind of listener remembers that it has logged a problem.
const maxNotices = 4096

// dataPlane is the links and CTI listeners that serve from one Raft group: the cluster's, or an
// island's. It runs once. A change of group replaces it with a new one on the same ports.
type dataPlane struct {
	group    *group.Group
	failover *failover.Recorder
	links    *links.Manager
	pressure *clients.Pressure
	metrics  *listeners.Metrics // unregistered when the plane stops

	mu      sync.Mutex
	servers []*clients.Listener // those that are running
}

func (p *dataPlane) runningServers() []*clients.Listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.servers)
}

func (p *dataPlane) addServer(l *clients.Listener) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.servers = append(p.servers, l)
}

func (p *dataPlane) removeServer(l *clients.Listener) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.servers = slices.DeleteFunc(p.servers, func(o *clients.Listener) bool { return o == l })
}

// planeFactory builds and starts data planes. Its fields are shared by all planes of a daemon.
type planeFactory struct {
	env        *environment
	node       *node.Node
	peers      *peers
	supervisor *supervisor
	listeners  *listeners.Set
	metrics    prometheus.Registerer
	dial       dnscache.Dialer
	slowDisk   func() bool
	vault      *secret.Vault
	trace      *trace.Ring
	activity   *activity.Register
	crossings  clients.Crossings // the sessions that have moved between the cluster and an island
}

// build returns a plane that is not running. The previous plane must have stopped.
func (f *planeFactory) build(g *group.Group, timeline *failover.Recorder) *dataPlane {
	p := &dataPlane{group: g, failover: timeline, metrics: &listeners.Metrics{Registerer: f.metrics}}
	p.pressure = clients.NewPressure(g.Lag, g.Role().LeaderKnown)
	p.pressure.ApplyLoad = g.Replica().ApplyLoad
	p.pressure.RequestLife = func() time.Duration {
		return time.Duration(g.Replica().View().Settings().IntentMs) * time.Millisecond
	}
	p.links = links.New(f.linkOptions(p))
	return p
}

// start runs a plane. Once stop has returned, it sends nothing to a switch, but may still write to clients.
func (f *planeFactory) start(ctx context.Context, p *dataPlane) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	s, deps := f.supervisor, f.clientDeps(p)
	var linksOpen sync.WaitGroup
	linksOpen.Go(func() {
		if group.AwaitOldestLevel(ctx, p.group.Replica()) == nil {
			s.report("links", p.links.Run(ctx))
		}
	})
	s.tasks.Go(func() { deps.Progress.Run(ctx) })
	s.tasks.Go(func() { p.pressure.Run(ctx) })
	s.report("metrics", p.metrics.Register(p.pressure))
	stopServers := s.serve(ctx, f.listeners, p.ctiServers(deps))
	return func() {
		cancel()
		linksOpen.Wait()
		stopServers()
		p.metrics.UnregisterAll()
	}
}

func (f *planeFactory) linkOptions(p *dataPlane) links.Options {
	env, c, g := f.env, f.env.Config, p.group
	return links.Options{
		NodeID: env.id, Boot: f.node.Port().BootID(), Edge: c.IsEdge(),

		Group:       linkGroup{Replica: g.Replica(), Proposer: g.Log(), role: g.Role(), pressure: p.pressure, slowDisk: f.slowDisk},
		Peers:       f.peers,
		Credentials: linkCredentials{env},

		Drivers: drivers.All, Dial: f.dial, Clock: env.Host.Clock, Vault: f.vault,
		PreferredSite: c.Cluster.PreferredSite, Nearest: c.Cluster.Placement != "stay",
		Logger: env.Logger.Named("links"), Metrics: p.metrics, Timeline: p.failover, Trace: f.trace,
		SkipResync: env.Faults.SkipResync,
	}
}

// linkGroup implements links.Group for a plane's Raft group.
type linkGroup struct {
	*replica.Replica
	*proposer.Proposer
	role     group.Role
	pressure *clients.Pressure
	slowDisk func() bool
}

func (g linkGroup) LeaderKnown() bool { return g.role.LeaderKnown() }
func (g linkGroup) Isolated() bool    { return g.role.Isolated() }
func (g linkGroup) Busy() bool        { return g.pressure.Busy() }
func (g linkGroup) SlowDisk() bool    { return g.slowDisk() }

// linkCredentials implements links.Credentials with the node's file, as of its last reload.
type linkCredentials struct{ env *environment }

func (c linkCredentials) Password(sw string) (string, error) {
	return c.env.currentConfig().Password(sw)
}
func (c linkCredentials) TokenFile(sw string) string        { return c.env.currentConfig().TokenFile(sw) }
func (c linkCredentials) Files(sw string) map[string]string { return c.env.currentConfig().Files(sw) }

// MayObserve uses the clients of the file at the node's start, as the listeners do.
func (c linkCredentials) MayObserve(v *fsm.State, sw, client string, listens bool, devices []string) bool {
	return auth.Overhearers(c.env.Config.Clients)(v, sw, client, listens, devices)
}

func (f *planeFactory) clientDeps(p *dataPlane) clients.Deps {
	c, g, log := f.env.Config, p.group, f.env.Logger.Named("clients")
	return clients.Deps{
		Node: c.Node.ID, Site: c.Node.Site, Edge: c.IsEdge(), Boot: f.node.Port().BootID(), Known: c.Clients,
		Log: g.Log(), Replica: g.Replica(), Role: g.Role(), Vault: f.vault, Forgets: drivers.All.LosesCalls, Protocols: protocolTraits(),
		Nodes: f.node, Excluded: f.node.Excluded, Offline: f.node.Offline, Dismissals: f.node, Crossings: &f.crossings,
		Progress: clients.NewProgress(g.Log(), log), Pressure: p.pressure,
		Gaps: new(clients.Gaps), Backlog: clients.NewBacklog(), Turns: clients.NewTurns(),
		Failover: p.failover, Notices: connlimit.NewNotices(maxNotices), Trace: f.trace, Activity: f.activity, Logger: log,
	}
}

// ctiServers serve CSTA and GED-188 clients.
func (p *dataPlane) ctiServers(deps clients.Deps) listeners.Factory {
	events := new(cstaserver.Events)
	return func(l *listeners.Listener, metrics prometheus.Registerer) (_ *listeners.Server, err error) {
		deps.Metrics = metrics
		var server *clients.Listener
		switch o := l.Options.(type) {
		case cstaserver.Options:
			server, err = cstaserver.New(o, deps, events)
		case ciscoserver.Options:
			server, err = ciscoserver.New(o, deps)
		}
		if server == nil || err != nil {
			return nil, err
		}
		port, err := host.Lend(l.Port) // the port stays open for the next plane
		if err != nil {
			return nil, err
		}
		p.addServer(server)
		return &listeners.Server{ReadTLS: server.ReadTLS, Serve: func(ctx context.Context) error {
			defer p.removeServer(server)
			return server.Serve(ctx, port)
		}}, nil
	}
}
