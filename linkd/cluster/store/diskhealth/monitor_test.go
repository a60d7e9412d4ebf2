package diskhealth

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// fakeDisk delays each sync until the disk is repaired.
type fakeDisk struct {
	delay    time.Duration
	repaired time.Time
	began    atomic.Pointer[time.Time]
}

func (d *fakeDisk) Pending() time.Duration {
	if began := d.began.Load(); began != nil {
		return time.Since(*began)
	}
	return 0
}

func (d *fakeDisk) Probe() error {
	d.began.Store(new(time.Now()))
	defer d.began.Store(nil)
	time.Sleep(min(d.delay, time.Until(d.repaired)))
	return nil
}

// fault delays a disk's syncs from the start of a test.
type fault struct{ delay, lasts time.Duration }

func stall(lasts time.Duration) fault { return fault{lasts, lasts} }

func startMonitor(t *testing.T, f fault, o Options) *Monitor {
	o.Disk, o.Logger = &fakeDisk{delay: f.delay, repaired: time.Now().Add(f.lasts)}, hclog.NewNullLogger()
	m := New(o)
	go m.Run(t.Context())
	return m
}

// The leader writes once, and its followers are idle.
func TestLeaderExitsOnlyIfItsPeersDoBetter(t *testing.T) {
	const ms, stays = time.Millisecond, Healthy
	for name, test := range map[string]struct {
		own, peers    fault
		doubtfulPeers bool
		uncovered     bool
		want          State // at the exit
	}{
		"a short stall":                   {own: stall(2 * time.Second), want: stays},
		"a long stall":                    {own: stall(4 * time.Second), want: Stalled},
		"a very slow disk":                {own: fault{1500 * ms, 8 * time.Second}, want: Slow},
		"a slow disk":                     {own: fault{250 * ms, 20 * time.Second}, want: Slow},
		"slow beside young standbys":      {own: fault{1500 * ms, time.Minute}, uncovered: true, want: stays},
		"standbys that never cover":       {own: fault{1500 * ms, 80 * time.Second}, uncovered: true, want: Slow},
		"a mediocre disk":                 {own: fault{80 * ms, time.Minute}, want: stays},
		"slow shared storage":             {own: fault{500 * ms, time.Minute}, peers: fault{500 * ms, time.Minute}, want: stays},
		"a shared stall":                  {own: stall(time.Minute), peers: stall(time.Minute), want: stays},
		"the peers recover a bit earlier": {own: stall(time.Minute), peers: stall(55 * time.Second), want: stays},
		"only the peers recover":          {own: stall(time.Minute), peers: stall(10 * time.Second), want: Stalled},
		"a stall beside doubtful peers":   {own: stall(15 * time.Second), doubtfulPeers: true, want: stays},
		"a hang beside doubtful peers":    {own: stall(20 * time.Second), doubtfulPeers: true, want: Stalled},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer := startMonitor(t, test.peers, Options{Cluster: func() Cluster { return Cluster{} }})
				var exit atomic.Int64
				m := startMonitor(t, test.own, Options{
					Cluster: func() Cluster { return leader(missing, missing) },
					Exit:    func(s State) { exit.Store(int64(s)) },
					Ask: func(ctx context.Context, _ string) Report {
						if test.doubtfulPeers {
							return doubtful.Report
						}
						return Report{Sync: peer.Probe(ctx), Uncovered: test.uncovered}
					},
				})
				m.Probe(t.Context())
				time.Sleep(2 * time.Minute)
				if got := State(exit.Load()); got != test.want {
					t.Errorf("state at the exit: %s, want %s (healthy: no exit)", got, test.want)
				}
				if got := m.Probe(t.Context()); got != Prompt {
					t.Errorf("a probe after the repair is rated %d, want Prompt", got)
				}
			})
		})
	}
}

func TestPauseOfTheProcessIsNoStall(t *testing.T) {
	if got := (meter{}).next(time.Minute).state; got != Healthy {
		t.Errorf("one sample with a call from before the pause makes the disk %s", got)
	}
}
