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
		failed, relayed := 0.0, 0.0
		if !l.Failed.IsZero() {
			failed = float64(l.Failed.UnixMilli()) / 1000
		}
		if l.Via != "" {
			relayed = 1
		}
		tell(desc("state", "1 for the state that the link is in on this node.", "state"), 1, string(l.State))
		tell(desc("priority", "Configured priority of the link."), float64(l.Priority))
		tell(desc("epoch", "Epoch in which this node drives the link; 0: it doesn't."), float64(l.Epoch))
		tell(desc("state_age_seconds", "For how long the link has been in its state."), time.Since(l.Since).Seconds())
		tell(desc("last_failure_timestamp_seconds", "When the link was last lost or could not be opened; 0: never."), failed)
		tell(desc("requests_in_flight", "Requests to the switch without an answer."), float64(l.InFlight))
		tell(desc("requests_waiting", "Requests to the switch that wait for their turn."), float64(l.Waiting))
		tell(desc("round_trip_seconds", "Smoothed time from a request to its answer."), l.RoundTrip.Seconds())
		tell(desc("monitors", "Monitors that this connection has at the switch."), float64(l.Monitors))
		tell(desc("covered_devices", "Devices that this hot standby would continue without a gap."), float64(l.Covered))
		tell(desc("relayed", "1 if another node relays the link."), relayed)
		tell(desc("silent_seconds", "For how long the switch has said nothing although it was asked; 0: it answers."), l.Silent.Seconds())
	}
}
