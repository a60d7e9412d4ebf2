package clients_test

import (
	"testing"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// The listeners of a node count in one registry.
func TestTwoListenersCount(t *testing.T) {
	r := prometheus.NewRegistry()
	for _, listener := range []string{"east", "west"} {
		c, err := clients.NewCount(r, "csta", listener)
		if err != nil {
			t.Fatal(err)
		}
		c.Cut.Inc()
		c.Requests.WithLabelValues("MakeCall").Inc()
	}
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if len(f.GetMetric()) != 2 {
			t.Errorf("%s has %v", f.GetName(), f.GetMetric())
		}
	}
}
