package linkd

import (
	"context"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/apps/appserver"
	"github.com/holdline/holdline/linkd/internal/apps/report"
	"github.com/holdline/holdline/linkd/internal/apps/subscriber"
	"github.com/holdline/holdline/linkd/internal/apps/webhook"
	"github.com/holdline/holdline/transport/crowd"
)

// ownWebhooks are the webhooks that this node sends when it leads. An edge never does.
func (d *Daemon) ownWebhooks() []webhook.Options {
	if d.c.IsEdge() {
		return nil
	}
	return d.c.Webhooks
}

// openWebhooks makes sending the webhooks a duty of the cluster's leader. An island sends none.
func (d *Daemon) openWebhooks() (err error) {
	d.webhooks, err = webhook.New(d.ownWebhooks(), webhook.Deps{
		Replica: d.node.Replica(), Log: d.node.Log(), Dial: d.host.Connect, Activity: &d.activity, Metrics: d.registry, Logger: d.log.Named("webhook"),
	})
	if err == nil {
		d.node.Duty(d.webhooks.Lead)
	}
	return err
}

// subscriptions lists what this node's application listeners and webhooks need of the cluster's switches.
func (d *Daemon) subscriptions(v *fsm.State, p *ports) (all []*fsmpb.Subscription) {
	for i, l := range d.c.Apps {
		for _, sw := range clients.SwitchesIn(v, l.Served()) {
			all = append(all, &fsmpb.Subscription{Switch: sw, Url: l.PublicURL(d.advertised(p.apps[i]))})
		}
	}
	for _, w := range d.ownWebhooks() {
		for _, part := range w.Parts(v) {
			all = append(all, part.Subscription())
		}
	}
	return all
}

// serveApps serves the application listeners, and returns the subscriber that they share with the webhooks.
func (d *Daemon) serveApps(ctx context.Context, p *ports, running *sync.WaitGroup, failed func(string, error)) *subscriber.Subscriber {
	var needs subscriber.Needs
	if len(d.c.Apps)+len(d.ownWebhooks()) > 0 {
		needs = func(v *fsm.State) []*fsmpb.Subscription { return d.subscriptions(v, p) }
	}
	logger := d.log.Named("apps")
	s := subscriber.New(d.c.Node.ID, needs, served{d}, served{d}, logger)
	for _, w := range d.ownWebhooks() {
		if err := w.Hold(s.Hold); err != nil {
			logger.Warn("cannot monitor the unprovisioned DNs that applications requested", "error", err)
		}
	}
	if err := d.registry.Register(report.Gauges{Replica: served{d}, Live: roleServed{d}.Live}); err != nil {
		failed("queue metrics", err)
	}
	deps := appserver.Deps{
		Node: d.c.Node.ID, Replica: served{d}, Log: served{d}, Live: roleServed{d}.Live, Hold: s.Hold, Known: d.c.Clients,
		Secrets: d.secrets, Activity: &d.activity, Shares: &d.checks.AppShares, Notices: crowd.NewNotices(4096), Metrics: d.registry, Logger: logger,
	}
	for i, l := range d.c.Apps {
		running.Go(func() {
			server, err := appserver.New(l, deps)
			if err == nil {
				err = server.Serve(ctx, p.apps[i])
			}
			failed("app_listener "+l.Name, err)
		})
	}
	return s
}
