package daemon

import (
	"bytes"
	"errors"

	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/daemon/healthz"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/operator/alarms"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
)

func newRegistry(env *environment) (*prometheus.Registry, error) {
	if env.simulated() {
		return prometheus.NewRegistry(), nil
	}
	registry, err := healthz.NewRegistry()
	if log, ok := env.Logger.(*logbook.Logger); ok && err == nil {
		err = healthz.RegisterStats(registry, "holdline_log", log.Stats)
	}
	return registry, err
}

// registerMetrics adds the metrics of the node as a whole. Links and listeners register their own.
func registerMetrics(registry *prometheus.Registry, n *node.Node, s *serving, raised *alarms.Alarms, status statusFunc) error {
	role := n.Role()
	return errors.Join(
		healthz.RegisterStats(registry, "holdline_raftnet", n.Port().Stats),
		healthz.RegisterStats(registry, "holdline_proposer", n.Log().Stats),
		healthz.RegisterStats(registry, "holdline_crash", n.CrashStats),
		healthz.RegisterStats(registry, "holdline_state", n.StateStats),
		registry.Register(&operator.Gauges{Replica: s, Leading: role.Leading, Hears: role.LeaderKnown, NoLeader: raised.NoLeader, DiskStalled: raised.DiskStalled}),
		registry.Register(report.Gauges{Replica: s, Live: s.role().Live}),
		registry.Register(&verdictGauges{leading: n.Elected, status: status}),
	)
}

// metricsText renders the metrics for a support bundle.
func metricsText(registry prometheus.Gatherer) []byte {
	var text bytes.Buffer
	families, err := registry.Gather() // after an error, it still returns the other families
	if err != nil {
		text.WriteString("# " + err.Error() + "\n")
	}
	for _, f := range families {
		_, _ = expfmt.MetricFamilyToText(&text, f)
	}
	return text.Bytes()
}
