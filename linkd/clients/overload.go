package clients

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The causes of an overload.
const (
	SlowApply  = "apply"  // this node applies committed entries late
	SlowCommit = "commit" // its commands wait for the leader
)

// Overload describes a node's overload for operators.
type Overload struct {
	Cause   string        // empty unless the level is OverloadReached
	Lag     time.Duration // the longest since that level began
	Waiting int           // clients whose MonitorStarts wait for admission
}

// Overload returns the present overload.
func (p *Pressure) Overload() Overload {
	p.mu.Lock()
	o := p.overload
	p.mu.Unlock()
	o.Waiting = p.admission.waiting()
	return o
}

// Busy reports whether events or returning clients are waiting, so that background work should.
func (p *Pressure) Busy() bool { return p.lag() >= imminentAfter || p.admission.waiting() > 0 }

// Describe implements prometheus.Collector.
func (p *Pressure) Describe(to chan<- *prometheus.Desc) { prometheus.DescribeByCollect(p, to) }

// Collect implements prometheus.Collector.
func (p *Pressure) Collect(to chan<- prometheus.Metric) {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("holdline_"+name, help, labels, nil)
	}
	o, overloaded := p.Overload(), desc("overloaded", "1 while this node is overloaded for this cause.", "cause")
	for _, cause := range []string{SlowApply, SlowCommit} {
		value := 0.0
		if cause == o.Cause {
			value = 1
		}
		to <- prometheus.MustNewConstMetric(overloaded, prometheus.GaugeValue, value, cause)
	}
	to <- prometheus.MustNewConstMetric(desc("clients_waiting", "Clients whose MonitorStarts wait for admission."), prometheus.GaugeValue, float64(o.Waiting))
}

// maxLengths bounds the growth of a timeout: the lag of a stalled node grows as fast as time.
const maxLengths = 6

// withTimeout is context.WithTimeout for a wait that depends on the Raft log. The limit grows by its own
// length for each full second by which the node has lagged meanwhile: a client that is given up for the
// node's own delay starts again, and adds to the load.
func (p *Pressure) withTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	began, lengths := time.Now(), time.Duration(1)
	var look func()
	look = func() {
		if lengths = min(max(lengths, 1+p.lag()/time.Second), maxLengths); p.stopped.Load() {
			lengths = 1
		}
		if left := lengths*limit - time.Since(began); left <= 0 {
			cancel(context.DeadlineExceeded)
		} else if ctx.Err() == nil {
			time.AfterFunc(min(left, imminentAfter), look)
		}
	}
	look()
	return ctx, func() { cancel(nil) }
}
