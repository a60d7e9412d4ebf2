package links

import (
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/links/driver"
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
		if to != nil {
			if err := to.Register(v); err != nil {
				log.Error("a metric of the links is not exported", "error", err)
			}
		}
		return v
	}
	return &metrics{
		facts:      vec("facts_total", "Facts that the switch told on a link this node drove."),
		requests:   vec("requests_total", "Clients' requests given to the switch.", "outcome"),
		snapshots:  vec("snapshots_total", "Device snapshots taken.", "outcome"),
		losses:     vec("losses_total", "Connections lost and attempts to connect that failed."),
		frames:     vec("bad_frames_total", "Frames of the switch that could not be read.", "reason"),
		audits:     vec("audits_total", "Devices asked about because a call there was quiet for too long."),
		mismatches: vec("standby_mismatches_total", "Events in which this node's hot standby and the active link differed."),
	}
}

func (m *metrics) snapshot(link string, ok bool) {
	outcome := "answered"
	if !ok {
		outcome = "failed"
	}
	m.snapshots.WithLabelValues(link, outcome).Inc()
}

func (m *metrics) request(link string, err error) {
	outcome := "answered"
	switch {
	case errors.Is(err, driver.ErrTimeout):
		outcome = "timeout"
	case err != nil:
		outcome = "not written"
	}
	m.requests.WithLabelValues(link, outcome).Inc()
}
