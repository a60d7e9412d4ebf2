package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func sitesCommand() *cli.Command {
	return &cli.Command{
		Name:  "sites",
		Usage: "list sites and their DN counts",
		Description: "Lists each site with its nodes, links and DNs, and the number of DNs out of service. A site is shown as\n" +
			"partitioned if none of its nodes is reachable.\n\n" + examples("linkctl sites"),
		Action: do(sites),
	}
}

func sites(ctx context.Context, c *cmd) error {
	r, err := c.api.Sites(ctx, &apipb.SitesRequest{Read: c.read()})
	if err != nil {
		return err
	}
	at := appliedOf(r.Applied)
	return c.out.show(reply{
		object{{"applied", at}, {"sites", objectsOf(r.Sites)}, {"dns_without_site", r.DnsWithoutSite}, {"calls_without_site", r.CallsWithoutSite}},
		func(s *screen) {
			sitesTable(s, r.Sites)
			if r.DnsWithoutSite > 0 {
				s.linef("(%s and %s belong to no site: set site in a switch, dn_range or dn block to count them here)",
					english.Plural(int(r.DnsWithoutSite), "DN"), english.Plural(int(r.CallsWithoutSite), "call"))
			}
			at.footnote(s)
		},
	})
}

// sitesTable omits the counts if no site has a DN.
func sitesTable(s *screen, sites []*apipb.SiteInfo) {
	counted := slices.ContainsFunc(sites, func(i *apipb.SiteInfo) bool { return i.Dns > 0 })
	s.table("SITE STATE NODES LINKS SWITCHES DNs OUT-OF-SERVICE CALLS", each(sites, func(i *apipb.SiteInfo) []string {
		state := "reachable"
		if i.CutOff {
			state = "partitioned"
		} else if len(i.Nodes) == 0 {
			state = "no nodes"
		}
		row := []string{i.Name, state, strings.Join(i.Nodes, ", "), strings.Join(i.Links, ", "), strings.Join(i.Switches, ", ")}
		if counted {
			row = append(row, number(i.Dns), number(i.OutOfService), number(i.Calls))
		}
		return row
	}))
}
