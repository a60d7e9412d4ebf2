package ctl

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func auditCommand() *cli.Command {
	return &cli.Command{
		Name:  "audit",
		Usage: "show the audit log of operator actions",
		Description: "Shows each change with its user, source address and outcome, oldest first. The cluster keeps the\n" +
			"last 5,000 actions and does not record reads. An action has no outcome if its node failed while\n" +
			"running it.\n\n" +
			examples("linkctl audit", "linkctl audit --last 10 --follow"),
		Flags: []cli.Flag{
			&cli.UintFlag{Name: "last", Value: 100, Usage: "show the last `N` actions (0 = all)"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "follow", Usage: "print new actions until interrupted"},
		},
		Action: do(audit),
	}
}

func audit(ctx context.Context, c *cmd) error {
	q := &apipb.ActionsRequest{Last: uint32(c.Uint("last")), Follow: c.Bool("follow")}
	return c.api.Actions(ctx, q, func(a *apipb.ActionInfo) error {
		return c.out.next(reply{objectOf(a), func(s *screen) {
			s.linef("%s  %-12s  %-15s  %s", when(a.TimeMs).local(), or(a.Who, "?"), a.From, strings.TrimSuffix(a.What+": "+a.Outcome, ": "))
		}})
	})
}
