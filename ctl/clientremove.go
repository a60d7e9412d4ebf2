package ctl

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func clientRemoveCommand() *cli.Command {
	return &cli.Command{
		Name: "remove", Usage: "remove a client, and revoke its tokens", ArgsUsage: "NAME",
		Description: "Asks for confirmation, then deletes the client block and ends the client's sessions and event streams.\n" +
			"Other clients stay connected.\n\n" +
			examples("linkctl client remove --dry-run crm", "linkctl client remove --yes crm"),
		Flags: []cli.Flag{
			dryRunFlag(),
			yesFlag(),
		},
		Action: do(removeClient),
	}
}

func removeClient(ctx context.Context, c *cmd) error {
	name, dryRun := c.Args().First(), c.Bool("dry-run")
	r, err := c.api.RemoveClient(ctx, &apipb.RemoveClientRequest{Name: name, DryRun: true})
	if err != nil {
		return err
	}
	c.warn(each(r.Warnings, func(w string) string { return "linkctl: warning: " + w }))
	verb := "would be"
	describe := func(s *screen) {
		s.linef("client %s %s removed", name, verb)
		for _, token := range r.RevokedTokens {
			s.linef("token %s %s revoked", token, verb)
		}
	}
	if !dryRun {
		if err := c.confirm("client remove", describe, "Remove this client?"); err != nil {
			return err
		}
		r, err = c.api.RemoveClient(ctx, &apipb.RemoveClientRequest{Name: name})
		if err != nil {
			return err
		}
		verb = "is"
	}
	return c.out.show(reply{object{{"dry_run", dryRun}, {"name", name}, {"revoked_tokens", list(r.RevokedTokens)}, {"warnings", list(r.Warnings)}}, describe})
}
