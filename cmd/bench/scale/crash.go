package scale

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/measure"
)

// crash is one kill of the leader.
type crash struct {
	node      *holdline.Node
	at        time.Time
	observers []*tServer // those of other nodes
}

// crashTimes collects one time of each kind per crash.
type crashTimes struct{ backlog, reattach, cover, worst measure.Times }

// crashes kills and restarts one leader after another. No crash waits for the previous one's resync, which is
// timed only after the last.
func (r *rig) crashes(ctx context.Context, res *Result) error {
	var times crashTimes
	for i := 1; i <= r.size.Kills; i++ {
		c, err := r.kill(ctx, &times)
		if err != nil {
			return fmt.Errorf("crash %d: %w", i, err)
		}
		if i == r.size.Kills {
			if r.size.Brief {
				break
			}
			if err := r.await(ctx, r.unverified(ctx)); err != nil {
				return fmt.Errorf("resync: %w", err)
			}
			res.Resync = measure.Milliseconds(time.Since(c.at))
		}
		if err := r.restart(ctx, c, &times); err != nil {
			return fmt.Errorf("restart %d: %w", i, err)
		}
	}
	res.Backlog, res.Reattach = times.backlog.Summary(), times.reattach.Summary()
	res.Cover, res.Worst = times.cover.Summary(), times.worst.Summary()
	return nil
}

func (r *rig) unverified(ctx context.Context) func() string {
	return func() string {
		_, _, missing := r.leading(ctx, true)
		return missing
	}
}

// kill returns once all clients are back and have their backlogs.
func (r *rig) kill(ctx context.Context, times *crashTimes) (crash, error) {
	leader, err := r.settled(ctx, false)
	if err != nil {
		return crash{}, err
	}
	c := crash{node: leader, at: time.Now()}
	c.observers = slices.DeleteFunc(slices.Clone(r.tServers), func(t *tServer) bool { return t.node.Load() == leader })
	for _, t := range c.observers {
		t.locked(func() { t.outage = outage{crash: c.at.Sub(r.began)} })
	}
	leader.Kill()
	if err := sleep(ctx, time.Second); err != nil { // polling would take CPU from the failover
		return c, err
	}
	last, err := r.reattached(ctx)
	if err != nil {
		return c, err
	}
	if err := r.desksOpen(ctx); err != nil {
		return c, err
	}
	back := time.Since(c.at)
	// No client of an edge reattaches, so the backlog can take longest.
	if err := r.await(ctx, func() string { return behind(c.observers) }); err != nil {
		return c, err
	}
	backlog := c.longest(func(o outage) time.Duration { return o.delivered - o.crash })
	r.Say("%s: all clients were back after %.1f s, and the backlog was delivered after %.1f s", r.size.Name, back.Seconds(), backlog.Seconds())
	times.backlog = append(times.backlog, backlog)
	times.reattach = append(times.reattach, max(0, last.Sub(c.at))) // 0 if no T-Server was disconnected
	return c, nil
}

// restart returns once the killed node could take over again.
func (r *rig) restart(ctx context.Context, c crash, times *crashTimes) error {
	began := time.Now()
	if err := c.node.Start(); err != nil {
		return err
	}
	next, err := r.settled(ctx, false)
	if err != nil {
		return err
	}
	cover := time.Since(began)
	worst := c.longest(func(o outage) time.Duration { return o.worst })
	times.cover = append(times.cover, cover)
	times.worst = append(times.worst, worst)
	steps, _ := next.Steps(ctx)
	var trace []string
	for _, s := range steps {
		trace = append(trace, fmt.Sprintf("%s %d", s.Name, s.At.Sub(c.at).Milliseconds()))
	}
	r.Say("%s: %s covered every device after %.1f s, and the worst latency was %.1f s %q", r.size.Name, c.node.ID, cover.Seconds(), worst.Seconds(), trace)
	return sleep(ctx, standbyAge)
}

func (c crash) longest(of func(outage) time.Duration) (most time.Duration) {
	for _, t := range c.observers {
		t.locked(func() { most = max(most, of(t.outage)) })
	}
	return most
}

// behind names a T-Server that has not received all of its backlog; it is empty if there is none.
func behind(observers []*tServer) (who string) {
	for _, t := range observers {
		t.locked(func() {
			if !t.outage.over {
				who = "a T-Server on node " + t.node.Load().ID + " has a backlog"
			}
		})
	}
	return who
}
