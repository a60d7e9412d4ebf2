package daemon

import (
	"context"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/prometheus/client_golang/prometheus"
)

func TestGaugesFollowTheVerdict(t *testing.T) {
	for want, v := range map[string]*apipb.Verdict{
		"clients_served 1,protected 1,restart_safe 1": {Protected: true},
		"clients_served 0,protected 1,restart_safe 0": {Protected: true, ClientObstacle: "a client is out"},
		"clients_served 1,protected 0,restart_safe 0": {Obstacles: []string{"no standby"}},
	} {
		registry := prometheus.NewRegistry()
		registry.MustRegister(&verdictGauges{
			leading: func() bool { return true },
			status:  func(context.Context) (*apipb.StatusResponse, error) { return &apipb.StatusResponse{Verdict: v}, nil },
		})
		got := string(metricsText(registry))
		for line := range strings.SplitSeq(want, ",") {
			if !strings.Contains(got, "\nholdline_"+line+"\n") {
				t.Errorf("%v: %s is missing from\n%s", v, line, got)
			}
		}
	}
}
