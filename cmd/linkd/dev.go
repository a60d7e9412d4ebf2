package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/holdline/holdline/linkd/testkit/demo"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/urfave/cli/v2"
)

func devCommand() *cli.Command {
	return &cli.Command{
		Name:  "dev",
		Usage: "run a demo cluster with a simulated switch and clients on this machine",
		Description: "Runs on loopback in a temporary directory. Ctrl-C stops all processes and deletes the directory.\n\n" +
			"Examples:\n" +
			"  linkd dev                                open a web UI with failure buttons\n" +
			"  linkd dev --sites 3                      the same with phones at each site, and partitions\n" +
			"  linkd dev --drill                        kill the leader and compare switch, node and client state\n" +
			"  linkd dev --drill --plant skip-resync    inject a fault that the drill must detect\n" +
			"  linkd dev --drill --protocol broadworks  kill the leader, then an Application Server of a simulated BroadWorks",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "protocol", Value: drill.CSTA, Usage: "`PROTOCOL` of the simulated switch: csta, broadworks or asterisk"},
			&cli.BoolFlag{Name: "ber", Usage: "the simulated CSTA switch and one of the two CSTA clients use BER instead of XML"},
			&cli.BoolFlag{Name: "drill", Usage: "kill the leader, compare switch, node and client state, and exit (status 1 if they differ)"},
			&cli.StringFlag{Name: "plant", Usage: "inject a `FAULT` that the drill must detect: skip-resync"},
			&cli.IntFlag{Name: "port", Value: 7700, Usage: "web UI `PORT`; the next ports serve CSTA clients, GED-188 clients and the JSON API, three each"},
			&cli.Float64Flag{Name: "calls-per-second", Value: 20, Usage: "simulated call rate (0 to 200); without --drill the default is lower and calls last longer"},
			&cli.IntFlag{Name: "agents", Value: 200, Usage: "number of simulated agents (10 to 800); without --drill the default is lower"},
			&cli.IntFlag{Name: "sites", Value: 1, DefaultText: "the demo's three sites share their phones", Usage: "3 gives each site its own phones, and lets you partition it; 1 does not"},
			&cli.Uint64Flag{Name: "seed", Value: 1, Usage: "random seed for the simulated traffic"},
			&cli.BoolFlag{Name: "keep", Usage: "keep the nodes' data and logs, and print their location"},
		},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			o := drill.DevOptions{Out: c.App.Writer, Drill: c.Bool("drill"), Keep: c.Bool("keep"),
				Protocol: c.String("protocol"), BER: c.Bool("ber"), Plant: c.String("plant"), Seed: c.Uint64("seed"), Sites: c.Int("sites") == 3, Rate: c.Float64("calls-per-second"), Agents: c.Int("agents")}
			o.HotStandby = o.Protocol == drill.BroadWorks
			if !o.Drill && !c.IsSet("calls-per-second") && !c.IsSet("agents") {
				demo.Calm(&o.SceneOptions)
			}
			if n := c.Int("sites"); n != 1 && n != 3 {
				return fmt.Errorf("%w: --sites %d: use 1 or 3", errUsage, n)
			}
			if err := o.Check(); err != nil {
				return fmt.Errorf("%w: %w", errUsage, err)
			}
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this executable, to run it as a node: %w", err)
			}
			o.Linkd = self
			if !o.Drill {
				port := c.Int("port")
				page, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
				if err != nil {
					return fmt.Errorf("open the web UI: %w: choose another port with --port", err)
				}
				defer page.Close()
				o.Ports, o.Show = port+1, func(ctx context.Context, s *drill.Scene) error { return demo.Show(ctx, s, page, o.Out) }
			}
			ctx, stop := signal.NotifyContext(c.Context, syscall.SIGHUP) // its terminal was closed
			defer stop()
			return drill.Dev(ctx, o)
		},
	}
}
