package report

import (
	"github.com/holdline/holdline/fsm"
	"github.com/prometheus/client_golang/prometheus"
)

// Gauges export the live figures of every switch that has a journal.
type Gauges struct {
	Replica interface {
		View() *fsm.State
		NowMS() int64
	}
	Live func() bool // the node's state is current
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("holdline_queue_"+name, help, append([]string{"switch", "queue"}, labels...), nil)
}

var (
	waitingDesc = desc("waiting", "Callers who wait in the queue.")
	longestDesc = desc("longest_wait_seconds", "The longest wait among them.")
	agentsDesc  = desc("agents", "Agents of the queue, by their state in it.", "state")
)

// Describe implements prometheus.Collector.
func (Gauges) Describe(out chan<- *prometheus.Desc) {
	out <- waitingDesc
	out <- longestDesc
	out <- agentsDesc
}

// Collect implements prometheus.Collector. A node with an outdated state exports nothing, because its
// callers would wait for ever.
func (g Gauges) Collect(out chan<- prometheus.Metric) {
	if !g.Live() {
		return
	}
	v := g.Replica.View()
	nowMS, live := v.WallMS(g.Replica.NowMS()), LiveCalls(v)
	for sw := range v.Switches() {
		if _, ok := v.Journal(sw.Name); !ok {
			continue
		}
		b, queueID := provisioned(v, sw.Name), queueIDs(v, sw.Name)
		for c, x := range visitsOf(live[sw.Name]) {
			b.queue(queueID(x.Queue)).Backlog.add(c, x, nowMS)
		}
		b.countAgents(v, sw.Name)
		for name, q := range b {
			set := func(d *prometheus.Desc, value float64, labels ...string) {
				out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, append([]string{sw.Name, name}, labels...)...)
			}
			set(waitingDesc, float64(q.Waiting))
			set(longestDesc, float64(q.LongestWaitMS)/1000)
			a := q.Agents
			for state, n := range map[string]int{"ready": a.Ready, "busy": a.Busy, "wrap_up": a.WrapUp, "not_ready": a.NotReady, "logged_on": a.LoggedOn} {
				set(agentsDesc, float64(n), state)
			}
		}
	}
}
