package ctl

import (
	"context"
	"math"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func tokenCommand() *cli.Command {
	return &cli.Command{
		Name:  "token",
		Usage: "list and manage API tokens for remote access",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "create a token and print it once", ArgsUsage: "NAME",
				Description: "A token authenticates to any node through LINKCTL_TOKEN or --token-file. A reader can view status,\n" +
					"DNs and calls; an operator can also change DNs and leadership, and enable, disable, switch and\n" +
					"restart links; an admin can do everything.\n" +
					"The audit log records the token's actions under NAME.\n" +
					"An application token works only on an app_listener, with the rights of the client block that lists NAME\n" +
					"in its tokens.\n\n" +
					examples("linkctl token create --role operator ada", "linkctl token create --role application crm", "export LINKCTL_TOKEN=$(linkctl token create --days 1 bob)"),
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Value: "reader", Usage: "reader, operator, admin or application"},
					&cli.UintFlag{Name: "days", Value: 90, Usage: "days until the token expires"},
				},
				Action: do(createToken),
			},
			{Name: "list", Usage: "list tokens", Description: examples("linkctl token list"), Action: do(listTokens)},
			{
				Name: "renew", Usage: "postpone a token's expiry", ArgsUsage: "NAME",
				Description: "The token itself stays the same, so its application needs no change. An expired token works again at once.\n" +
					"A revoked token cannot be renewed, and a renewal never shortens a token's life.\n\n" +
					examples("linkctl token renew crm", "linkctl token renew --days 365 crm"),
				Flags:  []cli.Flag{&cli.UintFlag{Name: "days", Value: 90, Usage: "days from now until the token expires"}},
				Action: do(renewToken),
			},
			{
				Name: "revoke", Usage: "revoke a token", ArgsUsage: "NAME", Description: examples("linkctl token revoke ada"),
				Action: do(func(ctx context.Context, c *cmd) error {
					r, err := c.api.RevokeToken(ctx, &apipb.RevokeTokenRequest{Name: c.Args().First()})
					if err != nil {
						return err
					}
					return c.out.show(reply{object{{"name", r.Name}}, func(s *screen) { s.linef("token %s is revoked", r.Name) }})
				}),
			},
		},
	}
}

func createToken(ctx context.Context, c *cmd) error {
	r, err := c.api.CreateToken(ctx, &apipb.CreateTokenRequest{Name: c.Args().First(), Role: c.String("role"), Days: c.days()})
	if err != nil {
		return err
	}
	return c.out.show(reply{append(object{{"token", r.Token}}, objectOf(r.Info)...), func(s *screen) { s.linef("%s", r.Token) }})
}

// days is the value of --days. The node checks its range.
func (c *cmd) days() uint32 { return uint32(min(c.Uint("days"), math.MaxUint32)) }

func renewToken(ctx context.Context, c *cmd) error {
	r, err := c.api.RenewToken(ctx, &apipb.RenewTokenRequest{Name: c.Args().First(), Days: c.days()})
	if err != nil {
		return err
	}
	outcome := "is renewed"
	if r.Already {
		outcome = "is unchanged: it is already valid"
	}
	return c.out.show(reply{append(objectOf(r.Info), pair{"already", r.Already}), func(s *screen) {
		s.linef("token %s %s until %s", r.Info.GetName(), outcome, when(r.Info.GetEndsMs()).local())
	}})
}

func listTokens(ctx context.Context, c *cmd) error {
	r, err := c.api.Tokens(ctx, &apipb.TokensRequest{})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.TokenInfo]{
		applied: appliedOf(r.Applied), name: "tokens", rows: r.Tokens, titles: "TOKEN ROLE STATE CREATED EXPIRES",
		row: func(t *apipb.TokenInfo, _ when) []string {
			return []string{t.Name, t.Role, t.State, when(t.MadeMs).local(), when(t.EndsMs).local()}
		},
	})
}
