package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/machine"
	"github.com/holdline/holdline/cmd/bench/scale"
	"github.com/urfave/cli/v2"
)

var scaleRuns = []string{scale.Full, scale.Tenth, scale.OneSwitch, scale.Small, scale.Medium, scale.Office, scale.Sparse}

// centreFlags are the common flags without those that a centre fixes.
func centreFlags() []cli.Flag {
	return slices.DeleteFunc(common(), func(f cli.Flag) bool { return f.Names()[0] == "standby" || f.Names()[0] == "relay" })
}

func scaleCommand() *cli.Command {
	return &cli.Command{
		Name:  "scale",
		Usage: "measure a large call centre, with hot standby and the relay",
		Description: "Runs: full is 12 switches with a T-Server pair each, and one Cisco client per 48 agents. tenth has a tenth of the\n" +
			"agents and calls. one-switch has all agents on one switch. small (200 agents) and medium (a tenth) keep the\n" +
			"full call rate, for the failover time by size. office has 200 agents and one call a second, for the disk writes.\n" +
			"sparse adds idle agents up to the full size, which must not raise the cost of an entry.\n" +
			"The exit status is 1 if a check fails.\n\n" +
			"Example:\n  bench scale --runs full --duration 1m --kills 3",
		Flags: append(centreFlags(),
			&cli.StringFlag{Name: "runs", Value: strings.Join(scaleRuns, ","), Usage: "comma-separated `NAMES` of the runs"},
			&cli.IntFlag{Name: "agents", Value: 48000, Usage: "agents at full size, 240 to 96000"},
			&cli.Float64Flag{Name: "rate", Value: 330, Usage: "calls/s at full size, 10 to 10000"},
			&cli.DurationFlag{Name: "duration", Value: 30 * time.Minute, Usage: "duration of the steady load in the full run"},
			&cli.DurationFlag{Name: "other-duration", Value: time.Minute, Usage: "duration of the steady load in the tenth, one-switch, office and sparse runs"},
			&cli.IntFlag{Name: "kills", Value: 20, Usage: "number of leader crashes in the full and small runs; one-switch and medium have a quarter as many"},
			&cli.BoolFlag{Name: "brief", Usage: "skip the resync, restart and wiped node after the last crash"},
			&cli.BoolFlag{Name: "edge", Usage: "connect all clients to an edge node, whose CPU time and memory count too"},
			&cli.BoolFlag{Name: "journals", Usage: "give the full run application listeners and full journals; its steady load then lasts until each node has written two Raft snapshots"},
			&cli.BoolFlag{Name: "profile", Usage: "serve Go profiles, and write each node's CPU profile of 30 s before the steady load; with --journals they include a Raft snapshot, and the steady load awaits none; --linkd must be built from cmd/bench/linkdprofile"},
		),
		OnUsageError: usageError,
		Action:       measureScale,
	}
}

// scaleSizes reads the runs from the flags.
func scaleSizes(c *cli.Context) (sizes []scale.Size, err error) {
	agents, rate, kills, other := c.Int("agents"), c.Float64("rate"), c.Int("kills"), c.Duration("other-duration")
	runs, err := names(c.String("runs"), scaleRuns)
	switch {
	case err != nil:
		return nil, err
	case len(runs) == 0 || agents < 240 || agents > 96000 || !(rate >= 10 && rate <= 10000) || kills < 0 || c.Duration("duration") <= 0 || other <= 0:
		return nil, fmt.Errorf("%w: give at least one run, 240 to 96000 agents, 10 to 10000 calls/s, positive durations and 0 or more kills", errUsage)
	}
	const switches, brief = 12, 5 * time.Second
	for _, name := range runs {
		s := map[string]scale.Size{
			scale.Full:      {Switches: switches, Agents: agents, Rate: rate, Steady: c.Duration("duration"), Kills: kills, Wipe: true},
			scale.Tenth:     {Switches: switches, Agents: agents / 10, Rate: rate / 10, Steady: other},
			scale.OneSwitch: {Switches: 1, Agents: agents, Rate: rate, Steady: other, Kills: (kills + 3) / 4},
			scale.Small:     {Switches: switches, Agents: 204, Rate: rate, Steady: brief, Kills: kills},
			scale.Medium:    {Switches: switches, Agents: agents / 10, Rate: rate, Steady: brief, Kills: (kills + 3) / 4},
			scale.Office:    {Switches: 1, Agents: 200, Rate: 1, Steady: other},
			scale.Sparse:    {Switches: 1, Agents: agents, Idle: agents - 200, Rate: 1, Steady: other},
		}[name]
		s.Name, s.Agents, s.Desks = name, s.Agents-s.Agents%s.Switches, min((s.Agents-s.Idle)/48, 1000)
		s.Edge = c.Bool("edge")
		s.Journals = c.Bool("journals") && name == scale.Full
		s.Brief = c.Bool("brief")
		sizes = append(sizes, s)
	}
	return sizes, nil
}

func measureScale(c *cli.Context) error {
	sizes, err := scaleSizes(c)
	if err != nil {
		return err
	}
	w, err := newWork(c)
	if err != nil {
		return err
	}
	defer w.close()
	var r struct {
		Machine machine.Facts  `json:"machine"`
		Runs    []scale.Result `json:"runs"`
	}
	if r.Machine, err = machine.Look(w.data); err != nil {
		return err
	}
	var profiles string
	if c.Bool("profile") {
		profiles = w.out
	}
	var failed error // the runs before it are still reported
	for i, size := range sizes {
		dir := filepath.Join(w.data, fmt.Sprint(i, size.Name))
		result, err := scale.Run(c.Context, scale.Options{Linkd: w.linkd, Dir: dir, Profiles: profiles, Say: w.say}, size)
		if err != nil {
			failed = fmt.Errorf("run %s: %w", size.Name, err)
			break
		}
		if r.Runs = append(r.Runs, result); result.Faults != (scale.Faults{}) {
			failed = fmt.Errorf("run %s failed its checks: %+v", size.Name, result.Faults)
		} else {
			os.RemoveAll(dir)
		}
	}
	if err := os.WriteFile(filepath.Join(w.out, "scale.svg"), scale.Plot(r.Runs), 0o600); err != nil {
		return err
	}
	if err := w.publish("scale.json", r, r.Machine, scale.Tables(r.Runs)); err != nil {
		return err
	}
	w.failed = failed != nil
	return failed
}
