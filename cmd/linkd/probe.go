package main

import (
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup/probe"
	"github.com/urfave/cli/v2"
)

const testDNUsage = "`DN` on which the probe tests whether a new monitor ends an older one (default: the first)"

func probeCommand() *cli.Command {
	return &cli.Command{
		Name:      "probe",
		Usage:     "test a CSTA switch, an Asterisk or a FreeSWITCH, and recommend settings",
		ArgsUsage: "[SWITCH]",
		Description: "Needs no cluster and controls no calls. Opens one association per node on the best link and one on\n" +
			"each other link, monitors the configured DNs on all of them, and compares their events: make a call\n" +
			"while it listens. That uses the switch's licences, within the budget of a trial: do not probe a\n" +
			"switch that a cluster is using.\n\nOn Asterisk and FreeSWITCH it " +
			"only logs in and reads lists, which is safe at any time, and detects\n" +
			"FreePBX and FusionPBX. Exits with 1 if no link works.\n\n" +
			"Example:\n  linkd probe --config /etc/holdline/linkd.hcl pbx1",
		Flags: []cli.Flag{
			configFlag(),
			&cli.DurationFlag{Name: "listen", Value: 5 * time.Second, Usage: "how long to collect events"},
			&cli.IntFlag{Name: "dns", Usage: "monitor only the first `N` DNs; 0 = all"},
			&cli.StringFlag{Name: "test-dn", Usage: testDNUsage},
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
			return probe.File(c.Context, file, probe.FileOptions{Switch: c.Args().First(), Listen: c.Duration("listen"), DNs: c.Int("dns"), TestDN: c.String("test-dn")}, c.App.Writer)
		},
	}
}
