package daemon

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/transport/iolock"
	"github.com/prometheus/client_golang/prometheus"
)

// layoutFunc queries all members for the state of their nodes and links.
type layoutFunc = func(context.Context) *survival.Layout

// observeLayout returns a layoutFunc whose result is empty if the status is unavailable.
func observeLayout(view func() *fsm.State, status statusFunc) layoutFunc {
	return func(ctx context.Context) *survival.Layout {
		response, err := status(ctx)
		if err != nil {
			return new(survival.Layout)
		}
		return survival.Observed(view(), response)
	}
}

var (
	survivesDesc   = lossDesc("survives_loss", "1 if the cluster would survive the loss of this node, link or site without losing events.")
	gapDevicesDesc = lossDesc("loss_gap_devices", "Devices that would have a gap after the loss of this node, link or site.")
)

func lossDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("holdline_"+name, help+" Only the leader exports it.", []string{"kind", "name"}, nil)
}

// scrapeTime bounds a scrape's wait for the members, and is how long their responses are reused.
const scrapeTime = time.Second

// survivalGauges exports what the cluster would survive.
type survivalGauges struct {
	leading func() bool
	layout  layoutFunc

	mu       iolock.Mutex
	assessed time.Time // when outcomes was computed
	outcomes []survival.Outcome
}

// Describe implements prometheus.Collector.
func (g *survivalGauges) Describe(out chan<- *prometheus.Desc) {
	out <- survivesDesc
	out <- gapDevicesDesc
}

// Collect implements prometheus.Collector.
func (g *survivalGauges) Collect(out chan<- prometheus.Metric) {
	if !g.leading() {
		return
	}
	for _, o := range g.assess() {
		survived := 0.0
		if o.Survived() {
			survived = 1
		}
		out <- prometheus.MustNewConstMetric(survivesDesc, prometheus.GaugeValue, survived, string(o.Kind), o.Name)
		out <- prometheus.MustNewConstMetric(gapDevicesDesc, prometheus.GaugeValue, float64(o.Devices()), string(o.Kind), o.Name)
	}
}

func (g *survivalGauges) assess() []survival.Outcome {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.assessed) >= scrapeTime {
		ctx, cancel := context.WithTimeout(context.Background(), scrapeTime)
		defer cancel()
		g.outcomes = g.layout(ctx).Assess()
		g.assessed = time.Now()
	}
	return g.outcomes
}
