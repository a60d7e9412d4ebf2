package linkd

import (
	"context"
	"slices"
	"sync"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/group"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/internal/listeners"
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
	metrics  *listeners.Metrics

	mu        sync.Mutex
	listeners []*clients.Listener
}

func (d *Daemon) newDataPlane(g *group.Group, trace *failover.Recorder) *dataPlane {
	s := &dataPlane{group: g, failover: trace, metrics: &listeners.Metrics{Registerer: d.registry}}
	s.pressure = clients.NewPressure(g.Lag, g.Role().LeaderKnown)
	s.pressure.ApplyLoad = g.Replica().ApplyLoad
	s.links = links.New(d.linkOptions(s))
	return s
}

// ports are its listeners.
func (s *dataPlane) ports() []*clients.Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.listeners)
}

func (s *dataPlane) addListener(l *clients.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners = append(s.listeners, l)
}

func (s *dataPlane) removeListener(l *clients.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners = slices.DeleteFunc(s.listeners, func(o *clients.Listener) bool { return o == l })
}

// runDataPlane runs s until end is called. After that it sends nothing to a switch, but may still
// write to clients.
func (d *Daemon) runDataPlane(ctx context.Context, s *dataPlane, running *sync.WaitGroup, failed func(string, error)) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	closed := make(chan struct{})
	running.Go(func() {
		defer close(closed)
		failed("links", s.links.Run(ctx))
	})
	endClients := d.serveClients(ctx, s, running, failed)
	return func() {
		cancel()
		<-closed
		endClients()
		s.metrics.UnregisterAll()
	}
}

func (d *Daemon) serveClients(ctx context.Context, s *dataPlane, running *sync.WaitGroup, failed func(string, error)) (end func()) {
	logger, g := d.log.Named("clients"), s.group
	progress := clients.NewProgress(g.Log(), logger)
	running.Go(func() { progress.Run(ctx) })
	running.Go(func() { s.pressure.Run(ctx) })
	if err := s.metrics.Register(s.pressure); err != nil {
		failed("metrics", err)
	}
	deps := clients.Deps{
		Node: d.c.Node.ID, Site: d.c.Node.Site, Edge: d.c.IsEdge(), Boot: d.node.Port().BootID(), Log: g.Log(), Replica: g.Replica(), Role: g.Role(), Nodes: d.node, Excluded: d.node.Excluded, Offline: d.node.Offline, Crossings: &d.crossings, Known: d.c.Clients,
		Progress: progress, Pressure: s.pressure, Gaps: new(clients.Gaps), Backlog: clients.NewBacklog(), Turns: clients.NewTurns(), Failover: s.failover, Notices: crowd.NewNotices(4096), Forgets: protocols.All.Forgets, Vault: d.vault, Trace: d.trace, Activity: &d.activity, Logger: logger,
	}
	events := new(cstaserver.Events)
	return d.listeners.Serve(ctx, func(l *listeners.Listener, metrics prometheus.Registerer) (_ *listeners.Server, err error) {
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
		port, err := host.Lend(l.Port)
		if err != nil {
			return nil, err
		}
		s.addListener(server)
		return &listeners.Server{ReadTLS: server.ReadTLS, Serve: func(ctx context.Context) error {
			defer s.removeListener(server)
			return server.Serve(ctx, port)
		}}, nil
	}, running, failed)
}
