package links

import (
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	facts, requests, snapshots, losses, frames, mismatches, audits *prometheus.CounterVec
}

func newMetrics(to prometheus.Registerer, log hclog.Logger) *metrics {
	vec := func(name, help string, labels ...string) *prometheus.CounterVec {
		v := prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "holdline", Subsystem: "link", Name: name, Help: help,
		}, append([]string{"link"}, labels...))
		if err := to.Register(v); err != nil {
			log.Error("link metric not exported", "error", err)
		}
		return v
	}
	return &metrics{
		facts:      vec("facts_total", "Events, responses and snapshots received while this node held the active link."),
		requests:   vec("requests_total", "Client requests for the switch, by outcome.", "outcome"),
		snapshots:  vec("snapshots_total", "Device snapshots taken.", "outcome"),
		losses:     vec("losses_total", "Lost connections and failed connection attempts."),
		frames:     vec("bad_frames_total", "Unreadable frames from the switch.", "reason"),
		audits:     vec("audits_total", "Device snapshots requested because a call was idle for too long."),
		mismatches: vec("standby_mismatches_total", "Events in which this node's hot standby and the active link differed."),
	}
}

// StuckCallCheck implements active.Metrics.
func (m *metrics) StuckCallCheck(link string) { m.audits.WithLabelValues(link).Inc() }

// Snapshot implements active.Metrics.
func (m *metrics) Snapshot(link string, ok bool) {
	outcome := "answered"
	if !ok {
		outcome = "failed"
	}
	m.snapshots.WithLabelValues(link, outcome).Inc()
}

// Request implements active.Metrics.
func (m *metrics) Request(link string, err error) {
	outcome := "answered"
	switch {
	case errors.Is(err, driver.ErrTimeout):
		outcome = "timeout"
	case err != nil:
		outcome = "not written"
	}
	m.requests.WithLabelValues(link, outcome).Inc()
}
