package daemon

import (
	"context"
	"net"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/operator/access"
	"github.com/holdline/holdline/linkd/operator/alarms"
	"github.com/holdline/holdline/linkd/operator/webui"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// statusFunc queries all members for the cluster's status.
type statusFunc = func(context.Context) (*apipb.StatusResponse, error)

// failoversFunc queries all members for the history of failovers.
type failoversFunc = func(context.Context) []*apipb.PastFailover

// operatorAPI serves linkctl and the web UI.
type operatorAPI struct {
	service     *operator.Service
	access      access.Options
	credentials *credentials
	ports       *ports
	inbox       *api.Inbox // the connections that other nodes open through the Raft port
	peers       *peers
	log         hclog.Logger
}

// operatorDeps are the components that operators inspect and control.
type operatorDeps struct {
	node      *node.Node
	peers     *peers
	serving   *serving
	readiness *readiness
	alarms    *alarms.Alarms
	checks    *diagnose.Checks
	reloader  *reloader
	history   *history
	activity  *activity.Register
	indexes   *report.Indexes
}

func newOperatorAPI(env *environment, res *resources, deps operatorDeps) *operatorAPI {
	s, log := deps.serving, env.Logger.Named("api")
	return &operatorAPI{
		service: operator.New(operatorOptions(env, res, deps)),
		access: access.Options{
			NodeID: env.id, Replica: s, Log: s, Leaderless: func() bool { return !s.role().LeaderKnown() },
			OpenToAll: res.credentials.absent, Secrets: res.secrets, Activity: deps.activity, Metrics: res.metrics, Logger: log,
		},
		credentials: res.credentials, ports: res.ports, inbox: api.NewInbox(), peers: deps.peers, log: log,
	}
}

func operatorOptions(env *environment, res *resources, deps operatorDeps) operator.Options {
	c, n, s := env.Config, deps.node, deps.serving
	return operator.Options{
		NodeID: env.id, Edge: c.IsEdge(), Version: api.Version(), BootID: n.Port().BootID(),
		Pin: res.credentials.pin, Secrets: res.secrets, Logger: env.Logger.Named("api"),

		// The group that the node serves from.
		Replica: s, Log: s, Indexes: deps.indexes, Leading: func() bool { return s.group().Elected() },
		Raft:   func() operator.Raft { return s.group().Late() },
		CutOff: func() bool { return n.Role().Isolated() && !s.isIsland() },

		// Membership.
		Formed: n.Formed, DataRejected: n.DataRejected, Stranded: node.Stranded, Remove: n.Members().Remove,
		Members: deps.peers.members, Probe: deps.peers.prober.probe, Lag: deps.peers.lag, Dial: deps.peers.operators.client,

		// The links of the current data plane.
		Links:       func() []*apipb.LinkInfo { return linkInfos(env.id, s.links()) },
		SwitchLink:  func(link string) error { return s.links().Switch(link) },
		RestartLink: func(link string) error { return s.links().Restart(link) },
		Discover: func(ctx context.Context, sw string, contexts []string) (driver.Inventory, error) {
			return s.links().Discover(ctx, sw, contexts)
		},

		// Configuration.
		Timing: c.Node.Timing, Placement: c.Cluster.Placement, PreferredSite: c.Cluster.PreferredSite, EntryBytes: c.Limits.EntryBytes,
		Reload: deps.reloader.request,
		Listeners: func() []*apipb.ListenerInfo {
			return listeners.Describe(listeners.Blocks(env.currentConfig()), s.View())
		},
		NotApplied: func(file *config.Shared) []string { return env.currentConfig().NotApplied(file) },

		// Diagnostics.
		Ready: deps.readiness.notReady, Findings: deps.checks.Findings, Stalemate: deps.checks.Stalemate, NoLeader: deps.alarms.NoLeader, DiskStalled: deps.alarms.DiskStalled,
		Failover: res.failover.Last, Failovers: res.failover.Recent,
		Trace: deps.history.trace, Logbook: deps.history.logbook, Activity: deps.activity,
		Files: func() map[string][]byte {
			return map[string][]byte{"metrics.txt": metricsText(res.metrics), "settings.hcl": []byte(env.currentConfig().String())}
		},
	}
}

// serve accepts operators and other nodes until ctx ends.
func (o *operatorAPI) serve(ctx context.Context) error {
	guard, err := access.New(o.access)
	if err != nil {
		return err
	}
	trusted := []net.Listener{o.inbox}
	if o.ports.socket != nil {
		trusted = append(trusted, o.ports.socket)
	}
	return api.Serve(ctx, o.ports.api, o.service, api.ServerConfig{
		TLS: o.credentials.tlsConfig, Ways: trusted, Admit: guard.Admit, Logger: o.log,
		Interceptors: []connect.Interceptor{guard.Actions(), api.Shared(access.Sees), access.Hides()},
		Pages:        webui.Handler("cluster.html", o.peers.apiAddresses),
	})
}

func (o *operatorAPI) status(ctx context.Context) (*apipb.StatusResponse, error) {
	r, err := o.service.Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		return nil, err
	}
	return r.Msg, nil
}

func (o *operatorAPI) failovers(ctx context.Context) []*apipb.PastFailover {
	r, err := o.service.Failover(ctx, connect.NewRequest(&apipb.FailoverRequest{History: true}))
	if err != nil {
		return nil
	}
	return r.Msg.History
}
