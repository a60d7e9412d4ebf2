package ctl

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func sessionsCommand() *cli.Command {
	return &cli.Command{
		Name:  "sessions",
		Usage: "list the sessions of CSTA and Cisco clients",
		Description: "Lists each client session with its node and backlog, and the expiry time of a disconnected session.\n" +
			"linkctl client list also has applications and webhooks.\n\n" +
			examples("linkctl sessions", "linkctl sessions --switch pbx1"),
		Flags:  []cli.Flag{&cli.StringFlag{Name: "switch", Usage: "filter by switch"}},
		Action: do(sessions),
	}
}

func sessions(ctx context.Context, c *cmd) error {
	r, err := c.api.Sessions(ctx, &apipb.SessionsRequest{Read: c.read(), Switch: c.String("switch")})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.SessionInfo]{
		applied: appliedOf(r.Applied), name: "sessions", rows: r.Sessions,
		titles: "SESSION CLIENT SWITCH STATE NODE PEER MONITORS BEHIND RESUMED OPENED EXPIRES-IN",
		row: func(e *apipb.SessionInfo, now when) []string {
			state, ends := "attached", ""
			if !e.Attached {
				state, ends = "away", now.age(when(e.EndsMs))
			}
			if e.NodeUnreachable {
				state = "unreachable"
			}
			return []string{number(e.Id), strings.TrimSpace(or(e.Name, e.Identity) + " " + e.Seat), e.Switch, state, e.Node, e.Peer, number(e.Monitors),
				number(e.Behind), number(e.Resumed), when(e.OpenedMs).age(now), ends}
		},
	})
}
