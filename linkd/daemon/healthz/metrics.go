package healthz

import (
	"fmt"
	"maps"
	"slices"

	armon "github.com/armon/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// NewRegistry returns a registry with the process's and the Go runtime's series,
// and leads what Raft reports from now on in this process into it: several nodes in
// one process share it.
func NewRegistry() (*prometheus.Registry, error) {
	reg := prometheus.NewRegistry()
	for _, c := range []prometheus.Collector{
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	} {
		if err := reg.Register(c); err != nil {
			return nil, fmt.Errorf("register the process's metrics: %w", err)
		}
	}
	series := newRaftSeries(reg)
	cfg := armon.DefaultConfig("")
	cfg.EnableHostname = false                                                        // it would become part of the names
	cfg.EnableRuntimeMetrics = false                                                  // the collectors above have them, without a goroutine
	cfg.FilterDefault, cfg.AllowedPrefixes = false, slices.Collect(maps.Keys(series)) // what is let through
	if _, err := armon.NewGlobal(cfg, series); err != nil {
		return nil, fmt.Errorf("register Raft's metrics: %w", err)
	}
	return reg, nil
}
