package linkd

import (
	"context"
	"sync"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/group"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/protocols"
	"github.com/holdline/holdline/transport/crowd"
	"github.com/prometheus/client_golang/prometheus"
)

// dataPlane is the links and client listeners that serve from one Raft group: the cluster's, or an
// island's. A change of group replaces it with a new one on the same ports.
type dataPlane struct {
	group    *group.Group
	failover *failover.Recorder
	links    *links.Manager
	pressure *clients.Pressure
	metrics  *scopedRegistry

	mu        sync.Mutex
	listeners []*clients.Listener
}

func (d *Daemon) newDataPlane(g *group.Group, trace *failover.Recorder) *dataPlane {
	s := &dataPlane{group: g, failover: trace, metrics: &scopedRegistry{Registerer: d.registry}}
	s.pressure = clients.NewPressure(g.Lag, g.Role().LeaderKnown)
	s.pressure.ApplyLoad = g.Replica().ApplyLoad
	s.links = links.New(d.linkOptions(s))
	return s
}

// ports are its listeners.
func (s *dataPlane) ports() []*clients.Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listeners
}

// runDataPlane runs s until end is called. After that it sends nothing to a switch, but may still
// write to clients.
func (d *Daemon) runDataPlane(ctx context.Context, s *dataPlane, p *ports, running *sync.WaitGroup, failed func(string, error)) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	closed := make(chan struct{})
	running.Go(func() {
		defer close(closed)
		failed("links", s.links.Run(ctx))
	})
	d.serveClients(ctx, s, p, running, failed)
	return func() {
		cancel()
		<-closed
		s.metrics.unregisterAll()
	}
}

func (d *Daemon) serveClients(ctx context.Context, s *dataPlane, p *ports, running *sync.WaitGroup, failed func(string, error)) {
	logger, g := d.log.Named("clients"), s.group
	progress := clients.NewProgress(g.Log(), logger)
	running.Go(func() { progress.Run(ctx) })
	running.Go(func() { s.pressure.Run(ctx) })
	if err := s.metrics.Register(s.pressure); err != nil {
		failed("metrics", err)
	}
	deps := clients.Deps{
		Node: d.c.Node.ID, Site: d.c.Node.Site, Edge: d.c.IsEdge(), Boot: d.node.Port().BootID(), Log: g.Log(), Replica: g.Replica(), Role: g.Role(), Nodes: d.node, Excluded: d.node.Excluded, Offline: d.node.Offline, Crossings: &d.crossings, Known: d.c.Clients,
		Progress: progress, Pressure: s.pressure, Gaps: new(clients.Gaps), Backlog: clients.NewBacklog(), Turns: clients.NewTurns(), Failover: s.failover, Notices: crowd.NewNotices(4096), Metrics: s.metrics, Forgets: protocols.All.Forgets, Vault: d.vault, Trace: d.trace, Activity: &d.activity, Logger: logger,
	}
	events := new(cstaserver.Events)
	speak := make([]func() (*clients.Listener, error), 0, len(p.clients))
	for _, l := range d.c.Listeners {
		speak = append(speak, func() (*clients.Listener, error) { return cstaserver.New(l, deps, events) })
	}
	for _, l := range d.c.Cisco {
		speak = append(speak, func() (*clients.Listener, error) { return ciscoserver.New(l, deps) })
	}
	for i, l := range d.c.ClientPorts() {
		listener, err := speak[i]()
		if err != nil {
			failed("listener "+l.Name, err)
			continue
		}
		port, err := host.Lend(p.clients[i])
		if err != nil {
			failed("listener "+l.Name, err)
			continue
		}
		s.mu.Lock()
		s.listeners = append(s.listeners, listener)
		s.mu.Unlock()
		running.Go(func() { failed("listener "+l.Name, listener.Serve(ctx, port)) })
	}
}

// scopedRegistry can unregister everything that was registered through it.
type scopedRegistry struct {
	prometheus.Registerer
	mu  sync.Mutex
	all []prometheus.Collector
}

// Register implements prometheus.Registerer.
func (l *scopedRegistry) Register(c prometheus.Collector) error {
	err := l.Registerer.Register(c)
	if err == nil {
		l.mu.Lock()
		l.all = append(l.all, c)
		l.mu.Unlock()
	}
	return err
}

func (l *scopedRegistry) unregisterAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.all {
		l.Unregister(c)
	}
	l.all = nil
}
