package ctl

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func logCommand() *cli.Command {
	return &cli.Command{
		Name:  "log",
		Usage: "manage node logging",
		Subcommands: []*cli.Command{{
			Name:      "level",
			Usage:     "show or set the log level",
			ArgsUsage: "[LEVEL]",
			Description: "LEVEL is trace, debug, info, warn, error, or file to return to the configured level. It applies to\n" +
				"all nodes unless --node is given. debug and trace expire after 15m unless --for is given. A restart\n" +
				"restores the configured level.\n\n" +
				examples("linkctl log level", "linkctl log level --for 10m --node n2 debug", "linkctl log level file"),
			Flags: []cli.Flag{
				&cli.StringFlag{Name: "node", Usage: "node `ID` (default: all nodes)"},
				&cli.DurationFlag{Name: "for", Usage: "return to the configured level after this time"},
			},
			Action: do(logLevel),
		}},
	}
}

func logLevel(ctx context.Context, c *cmd) error {
	q := &apipb.LogLevelRequest{Node: c.String("node"), Level: c.Args().First(), ForMs: c.Duration("for").Milliseconds()}
	if q.ForMs < 0 || q.ForMs > 0 && q.Level == "" {
		return usagef("--for needs a level, as in linkctl log level --for 10m debug")
	}
	r, err := c.api.LogLevel(ctx, q)
	if err != nil {
		return err
	}
	return c.out.show(reply{object{{"nodes", objectsOf(r.Nodes)}}, func(s *screen) {
		s.table("NODE LEVEL FILE UNTIL ERROR", each(r.Nodes, func(n *apipb.NodeLogLevel) []string {
			return []string{n.Node, n.Level, n.File, when(n.UntilMs).local(), n.Error}
		}))
	}})
}

// stamp is part of a file's name.
func stamp(t time.Time) string { return t.Format("20060102-150405") }
