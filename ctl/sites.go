package ctl

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func sitesCommand() *cli.Command {
	return &cli.Command{
		Name:  "sites",
		Usage: "list sites and their DN counts",
		Description: "Lists each site with its nodes, its DNs and the number of DNs out of service. A site is shown as\n" +
			"partitioned if none of its nodes is reachable.\n\n" + examples("linkctl sites"),
		Action: do(sites),
	}
}

func sites(ctx context.Context, c *cmd) error {
	r, err := c.api.Sites(ctx, &apipb.SitesRequest{Read: c.read()})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.SiteInfo]{
		applied: appliedOf(r.Applied), name: "sites", rows: r.Sites,
		titles: "SITE STATE NODES SWITCHES DNs OUT-OF-SERVICE CALLS",
		row: func(i *apipb.SiteInfo, _ when) []string {
			state := "reachable"
			if i.CutOff {
				state = "partitioned"
			} else if len(i.Nodes) == 0 {
				state = "no nodes"
			}
			return []string{i.Name, state, strings.Join(i.Nodes, ", "), strings.Join(i.Switches, ", "), number(i.Dns), number(i.OutOfService), number(i.Calls)}
		},
	})
}
