package registrar

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// count is what one listener counts.
type count struct{ registrations, passed, refused, bad *prometheus.CounterVec }

func newCount(r prometheus.Registerer, listener string) (*count, error) {
	var failed error
	vec := func(name, help, label string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "holdline", Subsystem: "sip", Name: name, Help: help, ConstLabels: prometheus.Labels{"listener": listener},
		}, []string{label})
		failed = errors.Join(failed, r.Register(c))
		return c
	}
	return &count{
		registrations: vec("registrations_total", "Registrations that PBXs reported or granted, by outcome.", "outcome"),
		passed:        vec("passed_total", "Requests forwarded, by destination.", "to"),
		refused:       vec("refused_total", "Requests that the node itself rejected, by reason.", "reason"),
		bad:           vec("bad_input_total", "Invalid input, by reason.", "reason"),
	}, failed
}
