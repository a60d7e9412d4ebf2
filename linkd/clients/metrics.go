package clients

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// Count is what one listener counts. Dialects count what only they know.
type Count struct {
	Encoded, Cut     prometheus.Counter
	Requests, Errors *prometheus.CounterVec // by service, by category

	connections, attachments, events, replayed, repeated, lost, shed, stripped prometheus.Counter
	closed, bad, refused                                                       *prometheus.CounterVec // by reason
	open                                                                       prometheus.Gauge
}

// NewCount makes and registers the counters of a protocol's listener.
func NewCount(r prometheus.Registerer, protocol, listener string) (*Count, error) {
	var failed error
	desc := func(name, help string) prometheus.Opts {
		return prometheus.Opts{
			Namespace: "holdline", Subsystem: protocol + "_client", Name: name, Help: help, ConstLabels: prometheus.Labels{"listener": listener},
		}
	}
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts(desc(name, help)))
		failed = errors.Join(failed, r.Register(c))
		return c
	}
	vec := func(name, help, label string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts(desc(name, help)), []string{label})
		failed = errors.Join(failed, r.Register(c))
		return c
	}
	c := &Count{
		connections: counter("connections_total", "Connections accepted."),
		attachments: counter("attachments_total", "Sessions attached to a connection."),
		closed:      vec("closed_total", "Connections closed, by reason.", "reason"),
		bad:         vec("bad_input_total", "Input that was refused, by reason.", "reason"),
		refused:     vec("refused_total", "Requests refused because of who asks, by reason.", "reason"),
		Requests:    vec("requests_total", "Requests of clients, by service.", "service"),
		Errors:      vec("errors_total", "Requests answered with an error, by category.", "category"),
		events:      counter("events_total", "Events sent, those replayed included."),
		replayed:    counter("replayed_events_total", "Events sent to clients that came back."),
		repeated:    counter("repeated_events_total", "Replayed events that this node had delivered before."),
		lost:        counter("events_lost_total", "Times that a client was told of lost messages."),
		Encoded:     counter("events_encoded_total", "Events encoded, once for all clients of the node that speak an edition."),
		stripped:    counter("secrets_missing_total", "Relayed messages sent with empty secret values, because no node had them any more."),
		shed:        counter("shed_total", "Requests refused because the log was too far behind."),
		Cut:         counter("events_cut_total", "Events sent without private or user data, as they were too long."),
		open:        prometheus.NewGauge(prometheus.GaugeOpts(desc("connections", "Connections now open."))),
	}
	return c, errors.Join(failed, r.Register(c.open))
}
