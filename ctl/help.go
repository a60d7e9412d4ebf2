package ctl

import (
	"strings"

	"github.com/urfave/cli/v2"
)

// helpTemplate is the usual help, followed by the exit statuses.
func helpTemplate() string {
	return cli.AppHelpTemplate + "\n   " + strings.ReplaceAll(exitTable, "\n", "\n   ") + "\n"
}

// group puts commands under a heading of the help, which sorts its headings.
func group(heading string, commands ...*cli.Command) []*cli.Command {
	for _, c := range commands {
		c.Category = heading
	}
	return commands
}
