package linkd

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/iolock"
	"github.com/prometheus/client_golang/prometheus"
)

// layout asks all members for their nodes' and links' state.
func (d *Daemon) layout(ctx context.Context) *survival.Layout {
	r, err := d.service.Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		return new(survival.Layout)
	}
	return survival.Observed(d.node.Replica().View(), r.Msg)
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
	d *Daemon

	mu       iolock.Mutex
	assessed time.Time
	outcomes []survival.Outcome
}

// Describe implements prometheus.Collector.
func (g *survivalGauges) Describe(out chan<- *prometheus.Desc) {
	out <- survivesDesc
	out <- gapDevicesDesc
}

// Collect implements prometheus.Collector.
func (g *survivalGauges) Collect(out chan<- prometheus.Metric) {
	if !g.d.node.Role().Leading() {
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
		g.outcomes = g.d.layout(ctx).Assess()
		g.assessed = time.Now()
	}
	return g.outcomes
}
