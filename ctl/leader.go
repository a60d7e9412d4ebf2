package ctl

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func leaderCommand() *cli.Command {
	return &cli.Command{
		Name:   "leader",
		Usage:  "show or transfer leadership",
		Action: do(leaderShow),
		Subcommands: []*cli.Command{
			{
				Name:        "show",
				Usage:       "show the current leader",
				Description: "Exits with 4 if there is no leader.\n\n" + examples("linkctl leader show"),
				Action:      do(leaderShow),
			},
			{
				Name:      "transfer",
				Usage:     "transfer leadership (planned switchover)",
				ArgsUsage: "[ID]",
				Description: "The old leader reads its links until the new leader has taken them over, so no event is lost. A\n" +
					"follower that is unfit to lead is refused (exit status 6). Naming the current leader succeeds.\n\n" +
					"While the new leader's standby is starting its monitors, the command waits and prints the progress.\n" +
					"It exits with 6 after 5 minutes, or after --timeout if that is given.\n\n" +
					examples("linkctl leader transfer", "linkctl leader transfer n2"),
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "to", Usage: "`ID` of the new leader, in place of the argument (default: the best follower)"},
					&cli.BoolFlag{Name: "force", DisableDefaultText: true, Usage: "do not wait for a starting standby; the devices that it lacks can lose events"},
				},
				Action: do(leaderTransfer),
			},
		},
	}
}

func leaderShow(ctx context.Context, c *cmd) error {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{Local: true})
	if err != nil {
		return err
	}
	node, term := r.Applied.GetNode(), r.Applied.GetTerm()
	err = c.out.show(reply{
		object{{"leader", r.Leader}, {"leader_address", r.LeaderAddress}, {"term", term}, {"node", node}},
		func(s *screen) {
			if r.Leader == "" {
				s.linef("no leader (reported by %s in term %d)", node, term)
				return
			}
			s.linef("%s  %s  term %d", r.Leader, r.LeaderAddress, term)
		},
	})
	if err == nil && r.Leader == "" {
		err = statusError{exitNoLeader, "no leader"}
	}
	return err
}

func leaderTransfer(ctx context.Context, c *cmd) error {
	to := or(c.String("to"), c.Args().First())
	if c.Args().Present() && to != c.Args().First() {
		return usagef("name the new leader once: got %q and --to %s", c.Args().First(), to)
	}
	var r *apipb.TransferLeaderResponse
	err := c.awaitStandby(func(progressMS uint32) (err error) {
		r, err = c.api.TransferLeader(ctx, &apipb.TransferLeaderRequest{To: to, Force: c.Bool("force"), ProgressMs: progressMS})
		return err
	})
	if err != nil {
		return err
	}
	result, text := "transferred", fmt.Sprintf("%s is now the leader; the previous leader was %s", r.To, r.From)
	if r.Already {
		result, text = "already_leader", r.To+" is already the leader"
	}
	return c.out.show(reply{
		object{{"result", result}, {"from", r.From}, {"to", r.To}},
		func(s *screen) { s.linef("%s", text) },
	})
}
