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

// shift is the switches' links and the clients' listeners, for as long as this node serves them from one
// group: the cluster's, or its island's. The next one begins with new ones, on the same ports.
type shift struct {
	group    *group.Group
	failover *failover.Recorder
	links    *links.Manager
	metrics  *lent

	mu        sync.Mutex
	listeners []*clients.Listener
}

func (d *Daemon) newShift(g *group.Group, trace *failover.Recorder) *shift {
	s := &shift{group: g, failover: trace, metrics: &lent{Registerer: d.registry}}
	s.links = links.New(d.linkOptions(s))
	return s
}

// ports are its listeners.
func (s *shift) ports() []*clients.Listener {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listeners
}

// work runs a shift until end is called. Then nothing of it reaches a switch any more; clients may still be told.
func (d *Daemon) work(ctx context.Context, s *shift, p *ports, running *sync.WaitGroup, failed func(string, error)) (end func()) {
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
		s.metrics.takeBack()
	}
}

func (d *Daemon) serveClients(ctx context.Context, s *shift, p *ports, running *sync.WaitGroup, failed func(string, error)) {
	logger, g := d.log.Named("clients"), s.group
	progress := clients.NewProgress(g.Log(), logger)
	running.Go(func() { progress.Run(ctx) })
	pressure := clients.NewPressure(g.Lag, g.Role().LeaderKnown)
	running.Go(func() { pressure.Run(ctx) })
	deps := clients.Deps{
		Node: d.c.Node.ID, Site: d.c.Node.Site, Edge: d.c.IsEdge(), Boot: d.node.Port().BootID(), Log: g.Log(), Replica: g.Replica(), Role: g.Role(), Nodes: d.node, Excluded: d.node.Excluded, Crossings: &d.crossings, Known: d.c.Clients,
		Progress: progress, Pressure: pressure, Gaps: new(clients.Gaps), Backlog: clients.NewBacklog(), Turns: clients.NewTurns(), Failover: s.failover, Notices: crowd.NewNotices(4096), Metrics: s.metrics, Forgets: protocols.All.Forgets, Vault: d.vault, Trace: d.trace, Logger: logger,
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

// lent is a registry from which all can be taken back that was registered through it.
type lent struct {
	prometheus.Registerer
	mu  sync.Mutex
	all []prometheus.Collector
}

// Register implements prometheus.Registerer.
func (l *lent) Register(c prometheus.Collector) error {
	err := l.Registerer.Register(c)
	if err == nil {
		l.mu.Lock()
		l.all = append(l.all, c)
		l.mu.Unlock()
	}
	return err
}

func (l *lent) takeBack() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.all {
		l.Unregister(c)
	}
	l.all = nil
}
