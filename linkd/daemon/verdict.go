package daemon

import (
	"context"
	"time"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/iolock"
	"github.com/prometheus/client_golang/prometheus"
)

var (
	survivesDesc   = verdictDesc("survives_loss", "1 if the cluster would survive the loss of this node, link or site without losing events.", "kind", "name")
	gapDevicesDesc = verdictDesc("loss_gap_devices", "Devices that would have a gap after the loss of this node, link or site.", "kind", "name")
	servedDesc     = verdictDesc("clients_served", "1 if every required client is served.")
	protectedDesc  = verdictDesc("protected", "1 if the cluster has all the protection that its configuration allows.")
	restartDesc    = verdictDesc("restart_safe", "1 if the next node may restart.")
	memberDesc     = verdictDesc("member_state", "1 for each member's current state.", "node", "state")
)

func verdictDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("holdline_"+name, help+" Only the leader exports it.", labels, nil)
}

const (
	// scrapeLimit gives the members as long as any status does. With less, those that are still probing a
	// silent host would count as unreachable too.
	scrapeLimit = 4 * probeTime
	// scrapeReuse is how long their responses are reused.
	scrapeReuse = time.Second
)

// verdictGauges exports the cluster's verdict.
type verdictGauges struct {
	leading func() bool
	status  statusFunc

	mu      iolock.Mutex
	fetched time.Time
	last    *apipb.StatusResponse // nil if the status was unavailable
}

// Describe implements prometheus.Collector.
func (g *verdictGauges) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{survivesDesc, gapDevicesDesc, servedDesc, protectedDesc, restartDesc, memberDesc} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (g *verdictGauges) Collect(out chan<- prometheus.Metric) {
	if !g.leading() {
		return
	}
	r := g.fetch()
	if r == nil {
		return
	}
	flag := func(d *prometheus.Desc, on bool, labels ...string) {
		value := 0.0
		if on {
			value = 1
		}
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	served := r.Verdict.ClientObstacle == ""
	flag(servedDesc, served)
	flag(protectedDesc, r.Verdict.Protected)
	flag(restartDesc, served && len(r.Verdict.Obstacles) == 0)
	for _, m := range r.Members {
		flag(memberDesc, true, m.Id, m.State)
	}
	for _, loss := range r.Survival.GetLosses() {
		flag(survivesDesc, loss.Survived, loss.Kind, loss.Name)
		out <- prometheus.MustNewConstMetric(gapDevicesDesc, prometheus.GaugeValue, float64(loss.Devices), loss.Kind, loss.Name)
	}
}

func (g *verdictGauges) fetch() *apipb.StatusResponse {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.fetched) >= scrapeReuse {
		ctx, cancel := context.WithTimeout(context.Background(), scrapeLimit)
		defer cancel()
		g.last, _ = g.status(ctx) // the scrape still has the node's own metrics
		g.fetched = time.Now()
	}
	return g.last
}
