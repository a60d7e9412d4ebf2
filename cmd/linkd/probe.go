package main

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd"
	"github.com/holdline/holdline/linkd/config"
	"github.com/urfave/cli/v2"
)

func probeCommand() *cli.Command {
	return &cli.Command{
		Name:      "probe",
		Usage:     "test a CSTA switch, an Asterisk or a FreeSWITCH, and recommend settings",
		ArgsUsage: "[SWITCH]",
		Description: "Needs no cluster and controls no calls. Opens one association per node on the best link and one on\n" +
			"each other link, monitors the configured DNs on all of them, and takes snapshots. That uses the\n" +
			"switch's licences: do not probe a switch that a cluster is using. On Asterisk and FreeSWITCH it\n" +
			"only logs in and reads lists, which is safe at any time, and detects FreePBX and FusionPBX.\n" +
			"Exits with 1 if no link works.\n\n" +
			"Example:\n  linkd probe --config /etc/holdline/linkd.hcl pbx1",
		Flags: []cli.Flag{
			configFlag(),
			&cli.DurationFlag{Name: "listen", Value: 5 * time.Second, Usage: "how long to collect events"},
			&cli.IntFlag{Name: "dns", Usage: "monitor only the first `N` DNs; 0 = all"},
		},
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			if c.NArg() > 1 {
				return fmt.Errorf("%w: probe takes one SWITCH at most", errUsage)
			}
			if c.Int("dns") < 0 || c.Duration("listen") < 0 {
				return fmt.Errorf("%w: --dns and --listen cannot be negative", errUsage)
			}
			file, err := config.Load(c.String("config"))
			if err != nil {
				return err
			}
			return linkd.Probe(c.Context, file, linkd.ProbeOptions{Switch: c.Args().First(), Listen: c.Duration("listen"), DNs: c.Int("dns")}, c.App.Writer)
		},
	}
}
