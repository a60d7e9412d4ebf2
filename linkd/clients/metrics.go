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
		refused:     vec("refused_total", "Requests refused by client authorisation, by reason.", "reason"),
		Requests:    vec("requests_total", "Client requests, by service.", "service"),
		Errors:      vec("errors_total", "Requests answered with an error, by category.", "category"),
		events:      counter("events_total", "Events sent, including replayed ones."),
		replayed:    counter("replayed_events_total", "Events replayed to reconnecting clients."),
		repeated:    counter("repeated_events_total", "Replayed events that this node had delivered before."),
		lost:        counter("events_lost_total", "messagesLost notifications sent to clients."),
		Encoded:     counter("events_encoded_total", "Events encoded. Each is encoded once per protocol edition, however many clients receive it."),
		stripped:    counter("secrets_missing_total", "Relayed messages sent with empty secret values, because no node still had them."),
		shed:        counter("shed_total", "Requests refused because of overload: Raft log commits were too far behind."),
		Cut:         counter("events_cut_total", "Events sent without private or user data, because they were too long."),
		open:        prometheus.NewGauge(prometheus.GaugeOpts(desc("connections", "Open connections."))),
	}
	return c, errors.Join(failed, r.Register(c.open))
}

// label returns the reason label of closed_total for the error that ended a connection. The labels
// are released names, and do not follow the errors' texts.
func label(err error) string {
	for _, known := range []struct {
		err   error
		label string
	}{
		{ErrGone, "closed by the client"},
		{ErrBad, "bad input"},
		{errShutdown, "the node is shutting down"},
		{errEvicted, "its place was needed"},
		{ErrIdle, "no message of the client in time"},
		{errNoAnswer, "heartbeats not answered"},
		{ErrSlow, "too slow"},
		{ErrSuperseded, "the session was attached elsewhere"},
		{errYielded, "told to leave, and its session is wanted elsewhere"},
		{errUnserved, "monitors were refused during an outage"},
		{ErrSessionEnd, "the session ended"},
		{ErrSetupEnded, "a set-up ended with the link"},
		{ErrStopped, "the client stopped its session"},
		{ErrTimer, "the session timer expired"},
		{ErrOffline, "the node doesn't serve clients now"},
		{ErrStranger, "nobody knows this client here"},
		{ErrChanged, "the client was deleted or is another one now"},
	} {
		if errors.Is(err, known.err) {
			return known.label
		}
	}
	return "connection lost"
}
