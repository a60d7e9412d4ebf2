package main

import (
	"cmp"
	"fmt"
	"os"

	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/urfave/cli/v2"
)

func checkCommand() *cli.Command {
	return &cli.Command{
		Name:      "check",
		Usage:     "validate a configuration file",
		ArgsUsage: "[FILE]",
		Description: "Prints each error as file:line:column and exits with 2 if there are any, as when the node would not\n" +
			"start. Probable mistakes are warnings. Also examines data_dir, the listen addresses and the files that\n" +
			"FILE names, so run it on the node's host, as the user that runs the node.\n\nExamples:\n  linkd check /etc/holdline/linkd.hcl\n" +
			"  linkd check --config /etc/holdline/linkd.hcl",
		Flags: []cli.Flag{&cli.StringFlag{Name: "config", Aliases: []string{"c"}, Usage: "node configuration `FILE`, instead of the argument"}},
		Before: func(c *cli.Context) error {
			if c.IsSet("config") {
				return exactly(0, "either FILE or --config FILE")(c)
			}
			return exactly(1, "one FILE, or --config FILE")(c)
		},
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			path := cmp.Or(c.String("config"), c.Args().First())
			file, warnings, err := config.Review(path, func(file *config.Config) error { return process.ActAsOwner(file.Node.DataDir, true, c.App.ErrWriter) })
			if err != nil {
				return err
			}
			if _, err := levelhold.Parse(os.Getenv(levelhold.Variable)); err != nil {
				return fmt.Errorf("%w: %w", errEnvironment, err)
			}
			verdict := "fine"
			if len(warnings) > 0 {
				verdict = "valid, with warnings"
			}
			fmt.Fprintf(c.App.Writer, "%s: node %s of %s, %s, %s: %s\n", path, file.Node.ID, counted(len(file.Cluster.Peers), "peer", "peers"),
				counted(len(file.ClientPorts())+len(file.Apps)+len(file.IVRs)+len(file.SIP), "listener", "listeners"), counted(len(file.Switches), "switch", "switches"), verdict)
			for _, warning := range warnings {
				fmt.Fprintf(c.App.ErrWriter, "%s: warning: %s\n", path, warning)
			}
			for _, line := range append(file.Prices(), file.Recommendations()...) {
				fmt.Fprintln(c.App.Writer, line)
			}
			return nil
		},
	}
}

func counted(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", many)
}
