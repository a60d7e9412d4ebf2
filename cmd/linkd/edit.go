package main

import (
	"github.com/holdline/holdline/linkd"
	"github.com/urfave/cli/v2"
)

func editCommand() *cli.Command {
	var o linkd.EditOptions
	return &cli.Command{
		Name:  "edit",
		Usage: "add a listener to this node's configuration file, or change a peer's address",
		Description: "Keeps the file's comments, saves the previous text as FILE.old, and prints the next steps.\n\nExamples:\n" +
			"  linkd edit --add-listener app\n  linkd edit --move-peer n2=10.0.0.9",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "config", Aliases: []string{"c"}, Usage: "node configuration `FILE` (default: /etc/holdline/linkd.hcl)", Destination: &o.File},
			&cli.StringFlag{Name: "add-listener", Usage: "add a listener for `PROTOCOL`: csta, cisco or app", Destination: &o.Listener},
			&cli.StringFlag{Name: "switch", Usage: "`NAME` of the listener's switch, if there are several", Destination: &o.Switch},
			&cli.IntFlag{Name: "port", Usage: "the listener's `PORT`", DefaultText: "1040, 42027 or 8480", Destination: &o.Port},
			&cli.StringFlag{Name: "move-peer", Usage: "give another node a new address: `ID=HOST[:PORT]`", Destination: &o.Peer},
		},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action:       func(c *cli.Context) error { return linkd.Edit(c.Context, o, c.App.Writer) },
	}
}
