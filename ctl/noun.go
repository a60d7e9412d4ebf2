package ctl

import (
	"slices"

	"github.com/urfave/cli/v2"
)

// noun completes a command that lists its objects either alone or with the subcommand list, so that both work.
func noun(c *cli.Command) *cli.Command {
	if list := c.Command("list"); list != nil {
		c.Action, c.Flags = list.Action, slices.Clone(list.Flags)
		for _, sub := range c.Subcommands {
			sub.Action = rejectingEarlyFlags(flagNames(c.Flags), sub.Action)
		}
		return c
	}
	list := &cli.Command{
		Name:        "list",
		Usage:       "the same as linkctl " + c.Name,
		Description: examples("linkctl " + c.Name + " list"),
		Flags:       slices.Clone(c.Flags),
		Action:      rejectingEarlyFlags(flagNames(c.Flags), c.Action),
	}
	c.Subcommands = append(c.Subcommands, list)
	return c
}

// rejectingEarlyFlags rejects a noun's own flags before a subcommand, which would ignore them: in
// "dn --switch west delete 1000", the switch would be lost.
func rejectingEarlyFlags(flags []string, action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		parent := c.Lineage()[1]
		for _, name := range flags {
			if parent.IsSet(name) {
				return usagef("put --%s after %s%s", name, c.Command.Name, see(c))
			}
		}
		return action(c)
	}
}
