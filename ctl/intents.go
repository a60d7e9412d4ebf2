package ctl

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func intentsCommand() *cli.Command {
	return &cli.Command{
		Name:  "intents",
		Usage: "list pending client requests",
		Description: "Lists client requests that are waiting for the switch's response. A request that stays overdue\n" +
			"indicates an unresponsive switch.\n\n" +
			examples("linkctl intents"),
		Action: do(intents),
	}
}

func intents(ctx context.Context, c *cmd) error {
	r, err := c.api.Intents(ctx, &apipb.IntentsRequest{Read: c.read()})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.IntentInfo]{
		applied: appliedOf(r.Applied), name: "intents", rows: r.Intents,
		titles: "INTENT SESSION SWITCH SERVICE DEVICE TERM RESPONSE-LOST DUE-IN OVERDUE",
		row: func(i *apipb.IntentInfo, now when) []string {
			due := ""
			if !i.Overdue {
				due = now.age(when(i.DueMs))
			}
			return []string{number(i.Id), number(i.Session), i.Switch, i.Service, i.Device, number(i.Term), yesNo(i.Sent), due, yesNo(i.Overdue)}
		},
	})
}
