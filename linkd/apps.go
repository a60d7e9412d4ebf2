package linkd

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/apps/appserver"
	"github.com/holdline/holdline/linkd/internal/apps/report"
	"github.com/holdline/holdline/linkd/internal/apps/subscriber"
	"github.com/holdline/holdline/linkd/internal/apps/webhook"
	"github.com/holdline/holdline/linkd/internal/listeners"
	"github.com/holdline/holdline/transport/crowd"
	"github.com/prometheus/client_golang/prometheus"
)

// ownWebhooks are the webhooks that this node sends when it leads. An edge never does.
func (d *Daemon) ownWebhooks() []webhook.Options {
	if d.c.IsEdge() {
		return nil
	}
	return d.current.Load().Webhooks
}

// openApps prepares what the application listeners and the webhooks share. Sending webhooks is a duty of
// the cluster's leader, so an island sends none.
func (d *Daemon) openApps() (err error) {
	d.subscriber = subscriber.New(d.c.Node.ID, d.subscriptions, served{d}, served{d}, d.log.Named("apps"))
	d.webhooks, err = webhook.New(d.ownWebhooks(), webhook.Deps{
		Replica: d.node.Replica(), Log: d.node.Log(), Dial: d.host.Connect, Hold: d.subscriber.Hold, Activity: &d.activity, Metrics: d.registry, Logger: d.log.Named("webhook"),
	})
	if err != nil {
		return err
	}
	d.node.Duty(d.webhooks.Lead)
	return d.registry.Register(report.Gauges{Replica: served{d}, Live: roleServed{d}.Live})
}

// subscriptions lists what this node's application listeners and webhooks need of the cluster's switches.
func (d *Daemon) subscriptions(v *fsm.State) (all []*fsmpb.Subscription) {
	for _, l := range d.listeners.All() {
		o, ok := l.Options.(appserver.Options)
		if !ok {
			continue
		}
		for _, sw := range clients.SwitchesIn(v, o.Served()) {
			all = append(all, &fsmpb.Subscription{Switch: sw, Url: o.PublicURL(d.advertised(l.Port))})
		}
	}
	for _, w := range d.ownWebhooks() {
		for _, part := range w.Parts(v) {
			all = append(all, part.Subscription())
		}
	}
	return all
}

// appServers serve the JSON API.
func (d *Daemon) appServers() listeners.Factory {
	deps := appserver.Deps{
		Node: d.c.Node.ID, Replica: served{d}, Log: served{d}, Live: roleServed{d}.Live, Hold: d.subscriber.Hold, Known: d.c.Clients,
		Secrets: d.secrets, Activity: &d.activity, Shares: &d.checks.AppShares, Notices: crowd.NewNotices(4096), Logger: d.log.Named("apps"),
	}
	return func(l *listeners.Listener, metrics prometheus.Registerer) (*listeners.Server, error) {
		o, ok := l.Options.(appserver.Options)
		if !ok {
			return nil, nil
		}
		deps.Metrics = metrics
		server, err := appserver.New(o, deps)
		if err != nil {
			return nil, err
		}
		return &listeners.Server{Serve: func(ctx context.Context) error { return server.Serve(ctx, l.Port) }}, nil
	}
}
