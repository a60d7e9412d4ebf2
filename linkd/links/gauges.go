package links

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// gauges exports what Status says of each link on this node.
type gauges struct{ m *Manager }

// Describe implements prometheus.Collector.
func (g gauges) Describe(to chan<- *prometheus.Desc) { prometheus.DescribeByCollect(g, to) }

// Collect implements prometheus.Collector.
func (g gauges) Collect(to chan<- prometheus.Metric) {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("holdline_link_"+name, help, append([]string{"link", "switch"}, labels...), nil)
	}
	for _, l := range g.m.Status() {
		tell := func(d *prometheus.Desc, v float64, labels ...string) {
			to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, append([]string{l.Name, l.Switch}, labels...)...)
		}
		failed, tunnelled := 0.0, 0.0
		if !l.Failed.IsZero() {
			failed = float64(l.Failed.UnixMilli()) / 1000
		}
		if l.Via != "" {
			tunnelled = 1
		}
		tell(desc("state", "1 for the link's current state on this node.", "state"), 1, string(l.State))
		tell(desc("priority", "Configured priority of the link."), float64(l.Priority))
		tell(desc("epoch", "Epoch in which this node holds the active link; 0 if it does not."), float64(l.Epoch))
		tell(desc("state_age_seconds", "Time that the link has been in its current state."), time.Since(l.Since).Seconds())
		tell(desc("last_failure_timestamp_seconds", "Time when the link was last lost or could not be opened; 0 if never."), failed)
		tell(desc("requests_in_flight", "Requests sent to the switch that await a response."), float64(l.InFlight))
		tell(desc("requests_waiting", "Requests queued for the switch."), float64(l.Waiting))
		tell(desc("round_trip_seconds", "Smoothed time from a request to its response."), l.RoundTrip.Seconds())
		tell(desc("monitors", "Monitors that this connection holds on the switch."), float64(l.Monitors))
		tell(desc("covered_devices", "Devices that would lose no events in a failover to this hot standby."), float64(l.Covered))
		tell(desc("relayed", "1 if the link is tunnelled through another node."), tunnelled)
		tell(desc("silent_seconds", "Time since the switch stopped responding to requests; 0 if it responds."), l.Silent.Seconds())
	}
}
