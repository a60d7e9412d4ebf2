package ctl

import (
	"context"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func clientListCommand() *cli.Command {
	return &cli.Command{
		Name:  "list",
		Usage: "list every client with its node, lag, token expiry and last rejection",
		Description: "Queries every node and edge for its CSTA, Cisco and IVR clients, applications, webhooks and archives.\n" +
			"A client has a row for each node to which it is connected, or else one for its last contact.\n" +
			"LAG counts undelivered events, or an archive's unread calls. It works without a leader.\n\n" +
			examples("linkctl client list"),
		Action: do(listClients),
	}
}

func listClients(ctx context.Context, c *cmd) error {
	r, err := c.api.ListClients(ctx, &apipb.ListClientsRequest{})
	if err != nil {
		return err
	}
	if len(r.Unreachable) > 0 {
		c.warn([]string{"linkctl: warning: clients may be missing, because these nodes are unreachable: " + strings.Join(r.Unreachable, ", ")})
	}
	at := appliedOf(r.Applied)
	return c.out.show(reply{
		object{{"applied", at}, {"clients", objectsOf(r.Clients)}, {"unreachable", list(r.Unreachable)}},
		func(s *screen) {
			s.table("CLIENT KIND STATE NODE PEER OPEN LAG SEEN TOKEN-EXPIRES LAST-REJECTION",
				each(r.Clients, func(e *apipb.ClientInfo) []string { return clientRow(e, at.now) }))
		},
	})
}

func clientRow(e *apipb.ClientInfo, now when) []string {
	seen, rejection := "", ""
	if e.Connections == 0 && e.SeenMs != 0 {
		seen = when(e.SeenMs).age(now) + " ago"
	}
	if e.Rejection != "" {
		rejection = when(e.RejectedMs).age(now) + " ago: " + e.Rejection
	}
	tokens := each(e.Tokens, func(t *apipb.TokenInfo) string {
		if t.Name == e.Name && len(e.Tokens) == 1 {
			return expiryOf(t)
		}
		return t.Name + ": " + expiryOf(t)
	})
	return []string{e.Name, e.Kind, e.State, e.Node, e.Peer, number(e.Connections), number(e.Lag), seen, strings.Join(tokens, ", "), rejection}
}

func expiryOf(t *apipb.TokenInfo) string {
	date := time.UnixMilli(t.EndsMs).Format(time.DateOnly)
	switch t.State {
	case "valid":
		return date
	case "ended":
		return "expired " + date
	}
	return t.State
}
