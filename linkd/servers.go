package linkd

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/clients/ciscoserver"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/internal/listeners"
	"github.com/holdline/holdline/linkd/ivr"
	"github.com/holdline/holdline/linkd/registrar"
	"github.com/holdline/holdline/linkd/signon"
	"github.com/holdline/holdline/transport/crowd"
	"github.com/prometheus/client_golang/prometheus"
)

// ivrServers serve IVRs and load balancers, and let agents sign on.
func (d *Daemon) ivrServers(desk *signon.Desk) listeners.Factory {
	deps := ivr.Deps{
		Node: d.c.Node.ID, Replica: served{d}, Role: roleServed{d}, Log: served{d}, Desk: desk, Known: d.c.Clients,
		Failover: d.failover.Last, Notices: crowd.NewNotices(4096), Activity: &d.activity, Logger: d.log.Named("ivr"),
	}
	if o := d.c.SIPCheck; o != nil {
		deps.Phones = registrar.NewChecker(*o)
	}
	return func(l *listeners.Listener, metrics prometheus.Registerer) (*listeners.Server, error) {
		o, ok := l.Options.(ivr.Options)
		if !ok {
			return nil, nil
		}
		deps.Metrics = metrics
		server, err := ivr.New(o, deps)
		if err != nil {
			return nil, err
		}
		return &listeners.Server{Serve: func(ctx context.Context) error { return server.Serve(ctx, l.Port) }, ReadTLS: server.ReadTLS}, nil
	}
}

// sipServers receive the phones' registrations.
func (d *Daemon) sipServers(desk *signon.Desk) listeners.Factory {
	deps := registrar.Deps{Node: d.c.Node.ID, Desk: desk, State: served{d}.View, Live: roleServed{d}.Live, Notices: crowd.NewNotices(4096), Logger: d.log.Named("sip")}
	return func(l *listeners.Listener, metrics prometheus.Registerer) (_ *listeners.Server, err error) {
		o, ok := l.Options.(registrar.Options)
		if !ok {
			return nil, nil
		}
		if secret := d.c.Secret(); secret != nil {
			deps.Key, err = secret.ForSIP()
			if err != nil {
				return nil, err
			}
		}
		deps.Host, _, _ = net.SplitHostPort(d.advertised(l.Port))
		deps.Metrics = metrics
		server, err := registrar.New(o, l.SIP, deps)
		if err != nil {
			return nil, err
		}
		return &listeners.Server{Serve: server.Serve}, nil
	}
}

// advertisedListeners are the listeners that the node registers with the cluster.
func (d *Daemon) advertisedListeners() (all []string) {
	for _, l := range d.listeners.All() {
		switch o := l.Options.(type) {
		case cstaserver.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.Address)
		case ciscoserver.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.Address)
		case ivr.Options:
			all = append(all, o.Name+" "+o.Switch+" "+o.URL(d.advertised(l.Port)))
		}
	}
	return all
}

// readvertise registers the node again whenever a reload has changed its listeners.
func (d *Daemon) readvertise(ctx context.Context) {
	outdated := func() bool {
		self, isMember := d.node.Replica().View().Node(d.c.Node.ID)
		return isMember && !slices.Equal(self.Listeners, d.advertisedListeners())
	}
	for {
		select {
		case <-d.reloaded:
		case <-ctx.Done():
			return
		}
		for ctx.Err() == nil && outdated() {
			if err := d.node.Register(ctx); err != nil {
				d.log.Debug("changed listeners not registered yet", "error", err)
			}
			clock.Sleep(ctx, time.Second)
		}
	}
}
