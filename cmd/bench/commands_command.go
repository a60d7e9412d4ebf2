package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/cmd/bench/commands"
	"github.com/holdline/holdline/cmd/bench/rig/machine"
	"github.com/holdline/holdline/cmd/bench/rig/report"
	"github.com/urfave/cli/v2"
)

func commandsCommand() *cli.Command {
	return &cli.Command{
		Name:  "commands",
		Usage: "measure the CPU time of linkctl's commands and the JSON API's routes in a large call centre",
		Description: "One node has 12 switches. full is 48,000 agents, 40,000 live calls, 600,000 ended calls and an import of\n" +
			"100,000 DNs; tenth has a tenth of each. The exit status is 1 if a path fails. It needs Linux.\n\n" +
			"Example:\n  bench commands --sizes tenth --paths 'history-*,client-add' --baseline /opt/holdline-0.18",
		Flags: append(centreFlags(),
			&cli.StringFlag{Name: "linkctl", Usage: "`PROGRAM` to measure (default: linkctl next to linkd)"},
			&cli.StringFlag{Name: "baseline", Usage: "`DIR` with another linkd and linkctl, which run first at each size"},
			&cli.StringFlag{Name: "sizes", Value: "tenth,full", Usage: "comma-separated `NAMES` of the sizes"},
			&cli.StringFlag{Name: "paths", Value: "*", Usage: "comma-separated `PATTERNS` of the paths' names; a pattern without a match lists them"},
			&cli.IntFlag{Name: "rounds", Value: 3, Usage: "repetitions of a quick path, whose median counts"},
			&cli.DurationFlag{Name: "traffic", Value: 10 * time.Second, Usage: "duration of the calls before the first path, which fill the feed and the trace; the node's memory and disk writes are measured meanwhile"},
			&cli.BoolFlag{Name: "profile", Usage: "write a CPU profile of each path; --linkd must be built from cmd/bench/linkdprofile"},
		),
		OnUsageError: usageError,
		Action:       measureCommands,
	}
}

// commandsOptions reads the flags.
func commandsOptions(c *cli.Context, w *work) (o commands.Options, err error) {
	o = commands.Options{Linkd: w.linkd, Rounds: c.Int("rounds"), Traffic: c.Duration("traffic"), Say: w.say}
	if o.Rounds < 1 || o.Traffic <= 0 {
		return o, fmt.Errorf("%w: give at least one round, and a positive duration", errUsage)
	}
	if o.Paths, err = commands.Select(strings.Split(c.String("paths"), ",")); err != nil {
		return o, fmt.Errorf("%w: %w", errUsage, err)
	}
	if c.Bool("profile") {
		o.Profiles = w.out
	}
	o.Linkctl, err = program(cmp.Or(c.String("linkctl"), filepath.Join(filepath.Dir(w.linkd), "linkctl")))
	return o, err
}

// program returns the absolute path of a program that exists.
func program(path string) (string, error) {
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("%w: %w", errUsage, err)
	}
	return filepath.Abs(path)
}

func measureCommands(c *cli.Context) error {
	w, err := newWork(c)
	if err != nil {
		return err
	}
	defer w.close()
	sizes, err := names(c.String("sizes"), []string{"tenth", "full"})
	if err != nil {
		return err
	}
	own, err := commandsOptions(c, w)
	if err != nil {
		return err
	}
	baseline := own
	if dir := c.String("baseline"); dir != "" {
		var noLinkd, noLinkctl error
		baseline.Linkd, noLinkd = program(filepath.Join(dir, "linkd"))
		baseline.Linkctl, noLinkctl = program(filepath.Join(dir, "linkctl"))
		baseline.Profiles = ""
		if err := errors.Join(noLinkd, noLinkctl); err != nil {
			return err
		}
	}
	var r struct {
		Machine machine.Facts     `json:"machine"`
		Results []commands.Result `json:"results"`
	}
	if r.Machine, err = machine.Look(w.data); err != nil {
		return err
	}
	var tables []*report.Table
	for _, size := range commands.Sizes {
		if !slices.Contains(sizes, size.Name) {
			continue
		}
		result := commands.Result{Size: size}
		own.Dir, baseline.Dir = filepath.Join(w.data, size.Name), filepath.Join(w.data, size.Name+"-baseline")
		if c.String("baseline") != "" {
			if result.Baseline, err = commands.Run(c.Context, baseline, size); err != nil {
				return fmt.Errorf("baseline: %w", err)
			}
		}
		if result.Measured, err = commands.Run(c.Context, own, size); err != nil {
			return err
		}
		r.Results, tables = append(r.Results, result), append(tables, result.TrafficTable(), result.Table())
	}
	if err := w.publish("commands.json", r, r.Machine, tables); err != nil {
		return err
	}
	if w.failed = slices.ContainsFunc(r.Results, commands.Result.Failed); w.failed {
		return errors.New("a path has failed")
	}
	return nil
}
