package ctl

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"
)

// helpTemplate is the usual help, followed by the exit statuses.
func helpTemplate() string {
	return cli.AppHelpTemplate + "\n   " + strings.ReplaceAll(exitTable, "\n", "\n   ") + "\n"
}

func versionCommand() *cli.Command {
	return &cli.Command{
		Name:        "version",
		Usage:       "print the version of linkctl",
		Description: "linkctl members lists the nodes' versions.\n\n" + examples("linkctl version"),
		Action: doWith(noAccess, func(_ context.Context, c *cmd) error {
			return c.out.show(reply{object{{"version", c.App.Version}}, func(s *screen) { s.linef("linkctl version %s", c.App.Version) }})
		}),
	}
}

// group puts commands under a heading of the help, which sorts its headings.
func group(heading string, commands ...*cli.Command) []*cli.Command {
	for _, c := range commands {
		c.Category = heading
	}
	return commands
}
