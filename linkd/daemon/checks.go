package daemon

import (
	"crypto/x509"

	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store/diskhealth"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/operator/alarms"
)

// checksDeps are the components that the checks examine.
type checksDeps struct {
	node      *node.Node
	data      *dataDirectory
	disk      *diskhealth.Monitor
	resolver  *dnscache.Cache
	serving   *serving
	readiness *readiness
	alarms    *alarms.Alarms
	webhooks  *webhook.Webhooks
	activity  *activity.Register
	history   *history
}

// newChecks builds the source of this node's findings in the cluster's status.
func newChecks(env *environment, deps checksDeps) *diagnose.Checks {
	s := deps.serving
	return &diagnose.Checks{
		Config: env.Config, Reloaded: env.currentConfig, File: diagnose.File{Name: env.Reload.File, Read: env.Reload.Read},
		Node: deps.node, Store: deps.data.store, DiskFault: deps.data.fault, Disk: deps.disk, Names: deps.resolver, Alarms: deps.alarms, Webhooks: deps.webhooks,
		Monitors: new(diagnose.MonitorResponses), Waiting: deps.readiness.waiting, Served: s.View, Memory: env.memoryLimits, Activity: deps.activity,
		Links:     func() []links.LinkInfo { return s.links().Status() },
		Listeners: func() []*clients.Listener { return s.plane().runningServers() },
		Overload:  func() clients.Overload { return s.plane().pressure.Overload() },

		HistoryReplaced: deps.history.diverged,
		LinkCertificate: func(link string) (*x509.Certificate, error) { return s.links().Certificate(link) },
	}
}

// memoryLimits are those of the process. A simulated node has none of its own.
func (e *environment) memoryLimits() process.MemoryLimits {
	if e.simulated() {
		return process.MemoryLimits{}
	}
	return process.ReadMemoryLimits()
}
