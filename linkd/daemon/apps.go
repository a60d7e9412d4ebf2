package daemon

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appserver"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/apps/subscriber"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// apps serves applications: the JSON API and the webhooks.
type apps struct {
	env        *environment
	listeners  *listeners.Set
	secrets    tokensecret.Secrets
	serving    *serving
	activity   *activity.Register
	indexes    report.Indexes         // of the listeners, which the operator API uses too
	subscriber *subscriber.Subscriber // keeps the applications' DNs monitored
	webhooks   *webhook.Webhooks      // uses the cluster's group, so an island sends none
}

func newApps(env *environment, res *resources, cluster *group.Group, s *serving, contacts *activity.Register) (_ *apps, err error) {
	a := &apps{env: env, listeners: res.listeners, secrets: res.secrets, serving: s, activity: contacts}
	a.subscriber = subscriber.New(env.id, a.subscriptions, s, s, env.Logger.Named("apps"))
	a.webhooks, err = webhook.New(a.ownWebhooks(), webhook.Deps{
		Replica: cluster.Replica(), Log: cluster.Log(), Dial: env.Host.Connect, Hold: a.subscriber.Hold,
		Activity: contacts, Metrics: res.metrics, Logger: env.Logger.Named("webhook"),
	})
	if err != nil {
		return nil, err
	}
	return a, nil
}

// reconfigure puts a reloaded configuration into effect.
func (a *apps) reconfigure() {
	a.webhooks.Configure(a.ownWebhooks())
	a.subscriber.Refresh()
}

// ownWebhooks are the webhooks that this node sends when it leads. An edge never leads.
func (a *apps) ownWebhooks() []webhook.Options {
	if a.env.Config.IsEdge() {
		return nil
	}
	return a.env.currentConfig().Webhooks
}

// subscriptions lists the events that this node's application listeners and webhooks need.
func (a *apps) subscriptions(v *fsm.State) (all []*fsmpb.Subscription) {
	for _, l := range a.listeners.All() {
		o, ok := l.Options.(appserver.Options)
		if !ok {
			continue
		}
		for _, sw := range auth.SwitchesIn(v, o.Served()) {
			all = append(all, &fsmpb.Subscription{Switch: sw, Url: o.PublicURL(advertisedAddress(a.env.Config, l.Port))})
		}
	}
	for _, w := range a.ownWebhooks() {
		for _, p := range w.Parts(v) {
			all = append(all, p.Subscription())
		}
	}
	return all
}

// servers serve the JSON API, and report their clients' usage to shares.
func (a *apps) servers(shares *appserver.Shares) listeners.Factory {
	deps := appserver.Deps{
		Node: a.env.id, Replica: a.serving, Log: a.serving, Live: a.serving.role().Live, Hold: a.subscriber.Hold, Known: a.env.Config.Clients,
		Protocols: protocolTraits(),
		Secrets:   a.secrets, Activity: a.activity, Shares: shares, Indexes: &a.indexes, Notices: connlimit.NewNotices(maxNotices), Logger: a.env.Logger.Named("apps"),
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
