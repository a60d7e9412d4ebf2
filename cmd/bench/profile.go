package main

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/holdline/holdline/cmd/bench/load"
	"github.com/urfave/cli/v2"
)

func profileCommand() *cli.Command {
	return &cli.Command{
		Name:  "profile",
		Usage: "take CPU profiles of Holdline nodes under load",
		Description: "--linkd names a program built from cmd/bench/linkdprofile. Read a profile with go tool pprof.\n\n" +
			"Example:\n  bench profile --linkd bin/linkdprofile --parallel 1024",
		Flags: append(common(),
			&cli.IntFlag{Name: "parallel", Value: 1024, Usage: "calls in parallel, 1 to 1024; 0 = use the steady rate instead"},
			&cli.IntFlag{Name: "steady", Value: 6000, Usage: "events/s of the steady rate"},
			&cli.DurationFlag{Name: "length", Value: 10 * time.Second, Usage: "duration of the profile"},
			&cli.StringFlag{Name: "of", Value: "profile", Usage: "`KIND` of profile, as /debug/pprof calls it: profile, mutex, block, allocs, heap, trace"},
		),
		OnUsageError: usageError,
		Action:       profile,
	}
}

func profile(c *cli.Context) error {
	w, err := newWork(c)
	if err != nil {
		return err
	}
	defer w.close()
	rig, err := load.Start(c.Context, load.Options{Linkd: w.linkd, Dir: w.data, Standby: c.String("standby"), Relay: c.Bool("relay"), Profile: true})
	if err != nil {
		return err
	}
	defer rig.Close()
	leader, err := rig.Cluster.Leader(c.Context)
	if err != nil {
		return err
	}
	const warm = time.Second
	prefix := filepath.Join(w.out, fmt.Sprintf("%s-%d", c.String("of"), c.Int("parallel")))
	w.say("%s-*.pprof", prefix)
	taken := make(chan error, 1)
	time.AfterFunc(warm, func() {
		taken <- rig.Cluster.TakeProfiles(c.Context, leader, c.String("of"), c.Duration("length"), prefix)
	})
	if n := c.Int("parallel"); n > 0 {
		f, err := rig.Closed(c.Context, n, warm, c.Duration("length"))
		if err != nil {
			return err
		}
		w.say("%.0f events/s, p50 %.2f ms, p99 %.2f ms while profiling", f.PerSecond, f.Latency.P50, f.Latency.P99)
	} else {
		f, err := rig.Open(c.Context, c.Int("steady"), c.Duration("length")+warm, c.Duration("length")+warm, func(time.Duration, []int) {})
		if err != nil {
			return err
		}
		w.say("%.0f events/s, p50 %.2f ms, p99 %.2f ms while profiling", f.PerSecond, f.Latency.P50, f.Latency.P99)
	}
	return <-taken
}
