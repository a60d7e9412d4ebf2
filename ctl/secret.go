package ctl

import (
	"fmt"

	"github.com/holdline/holdline/transport/raftnet/secret"
	"github.com/urfave/cli/v2"
)

func secretCommand() *cli.Command {
	return &cli.Command{
		Name:  "secret",
		Usage: "manage the cluster secret",
		Subcommands: []*cli.Command{{
			Name:  "new",
			Usage: "generate and print a cluster secret",
			Description: "Nodes authenticate each other with this secret, which is not stored anywhere. Give it to every node\nin cluster.secret_file or HOLDLINE_SECRET.\n\nExamples:\n" +
				"  linkctl secret new | sudo install -b -g holdline -m 640 /dev/stdin /etc/holdline/secret",
			Action: func(c *cli.Context) error {
				_, err := fmt.Fprintln(c.App.Writer, secret.New())
				return err
			},
		}},
	}
}
