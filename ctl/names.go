package ctl

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

// isPlainName accepts the names that mean nothing to a shell. Others are never offered, because a client or
// a switch may have chosen them.
var isPlainName = regexp.MustCompile(`^[A-Za-z0-9+_][A-Za-z0-9+_.@-]*$`).MatchString

// nameSources list the names of each kind of object. They need no leader.
var nameSources = map[string]func(context.Context, *cmd) ([]string, error){
	"node": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.Status(ctx, &apipb.StatusRequest{})
		return each(r.GetMembers(), (*apipb.Member).GetId), err
	},
	"switch": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.Status(ctx, &apipb.StatusRequest{Local: true})
		return each(r.GetSwitches(), (*apipb.SwitchStatus).GetName), err
	},
	"link": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.Links(ctx, &apipb.LinksRequest{})
		return each(r.GetLinks(), (*apipb.LinkInfo).GetName), err
	},
	"site": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.Sites(ctx, &apipb.SitesRequest{})
		return each(r.GetSites(), (*apipb.SiteInfo).GetName), err
	},
	"client": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.ListClients(ctx, &apipb.ListClientsRequest{})
		return each(r.GetClients(), (*apipb.ClientInfo).GetName), err
	},
	"token": func(ctx context.Context, c *cmd) ([]string, error) {
		r, err := c.api.Tokens(ctx, &apipb.TokensRequest{})
		return each(r.GetTokens(), (*apipb.TokenInfo).GetName), err
	},
	"dn": func(ctx context.Context, c *cmd) ([]string, error) {
		devices, _, err := pages(fewRows, c.devices(ctx, &apipb.DevicesRequest{}, &applied{}))
		return each(devices, (*apipb.DeviceInfo).GetId), err
	},
}

// nameUses are the flags and the command paths that take a name of each kind.
var nameUses = map[string][]string{
	"node":   {"--node", "--to", " leader transfer", " members drain", " members undrain", " members remove"},
	"switch": {"--switch", "--switches", " switch remove", " trial start", " trial end", " trial retry"},
	"link":   {" links enable", " links disable", " links switch", " links restart", " links move", " links remove", " trace link"},
	"site":   {"--site"},
	"client": {" client set", " client remove", " trace client"},
	"token":  {" token renew", " token revoke"},
	"dn":     {"--device", " dn show", " dn set", " dn delete", " trace dn"},
}

func nameKinds() []string { return slices.Sorted(maps.Keys(nameSources)) }

func namesCommand() *cli.Command {
	return &cli.Command{
		Name:        "names",
		Usage:       "print the names that the completion scripts offer",
		ArgsUsage:   strings.Join(nameKinds(), "|"),
		Description: "Omits names that a shell would need quoted, and DNs after the first 10,000.\n\n" + examples("linkctl completion names link"),
		Action:      do(printNames),
	}
}

func printNames(ctx context.Context, c *cmd) error {
	source := nameSources[c.Args().First()]
	if source == nil {
		return usagef("unknown kind %q: use one of %s", c.Args().First(), strings.Join(nameKinds(), ", "))
	}
	names, err := source(ctx, c)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !isPlainName(name) })
	slices.Sort(names)
	names = slices.Compact(names)
	return c.out.show(reply{object{{"names", list(names)}}, func(s *screen) {
		for _, name := range names {
			s.linef("%s", name)
		}
	}})
}
