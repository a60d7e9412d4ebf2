package rounds

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdline/holdline/cmd/bench/load"
	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/cmd/bench/rig/report"
)

// lightRate is in events per second. At this rate, no later entry carries the news of a commit to a follower.
const lightRate = 10

// Light is the latency under light load, by the node of the client.
type Light struct {
	Leader   measure.Summary `json:"leader"`
	Follower measure.Summary `json:"follower"`
}

// RunLight measures each for the given time, on a cluster of its own.
func RunLight(ctx context.Context, o Options, length time.Duration) (*Light, error) {
	o.Say("%d events/s, with the client on the leader and then on a follower", lightRate)
	setup := load.Options{Linkd: o.Linkd, Dir: filepath.Join(o.Dir, "light"), Standby: o.Standby, Relay: o.Relay}
	leader, err := lightLatency(ctx, setup, length)
	if err != nil {
		return nil, err
	}
	setup.OnFollower = true
	follower, err := lightLatency(ctx, setup, length)
	return &Light{Leader: leader, Follower: follower}, err
}

func lightLatency(ctx context.Context, setup load.Options, length time.Duration) (measure.Summary, error) {
	if err := os.RemoveAll(setup.Dir); err != nil {
		return measure.Summary{}, err
	}
	rig, err := load.Start(ctx, setup)
	if err != nil {
		return measure.Summary{}, err
	}
	defer rig.Close()
	f, err := rig.Open(ctx, lightRate, length, length, func(time.Duration, []int) {})
	return f.Latency, err
}

func (l *Light) table() *report.Table {
	t := &report.Table{Title: fmt.Sprintf("Latency at %d events/s", lightRate), Head: []string{"client on", "p50 ms", "p99 ms"}}
	t.Row("the leader", report.Number(float64(l.Leader.P50)), report.Number(float64(l.Leader.P99)))
	t.Row("a follower", report.Number(float64(l.Follower.P50)), report.Number(float64(l.Follower.P99)))
	return t
}
