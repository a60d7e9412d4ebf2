package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/daemon/recovery"
	"github.com/urfave/cli/v2"
)

func recoverCommand() *cli.Command {
	return &cli.Command{
		Name:  "recover",
		Usage: "rebuild the cluster from this node after permanent quorum loss",
		Description: "Stop linkd on this host first. The command shows this node's data and refuses if a majority is alive.\n" +
			"No other node may continue with its old data: afterwards, run linkd rejoin on those that it names.\n\n" +
			"Example:\n  linkd recover --config /etc/holdline/linkd.hcl",
		Flags:        []cli.Flag{configFlag(), &cli.BoolFlag{Name: "yes", Usage: "skip the confirmation"}},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			file, err := loadAsOwner(c)
			if err != nil {
				return err
			}
			file.Node.LogFormat = "text" // a person reads the warnings
			log := daemon.NewLogger(file, os.Stderr)
			log.SetLevel(hclog.Warn)
			o := daemon.Options{Host: host.System(), Config: file, Logger: log}
			return daemon.Recover(c.Context, o, c.App.Writer, func() bool { return c.Bool("yes") || agreed(c.App.Reader, c.App.Writer) })
		},
	}
}

// loadAsOwner reads the configuration for a command that writes into data_dir.
func loadAsOwner(c *cli.Context) (*config.Config, error) {
	file, err := config.Load(c.String("config"))
	if err != nil {
		return nil, err
	}
	return file, process.ActAsOwner(file.Node.DataDir, false, c.App.ErrWriter)
}

// agreed asks a person.
func agreed(in io.Reader, out io.Writer) bool {
	fmt.Fprint(out, "Continue? [y/N] ")
	answer, _ := bufio.NewReader(in).ReadString('\n')
	fmt.Fprintln(out)
	return strings.EqualFold(strings.TrimSpace(answer), "y") || strings.EqualFold(strings.TrimSpace(answer), "yes")
}

func rejoinCommand() *cli.Command {
	return &cli.Command{
		Name:  "rejoin",
		Usage: "move this node's data to a backup directory and rejoin the cluster",
		Description: "Use it on a node that was removed, was left out of a recovery, or has suspect data. It takes effect\n" +
			"now if linkd is running, otherwise at the next start, once the other nodes have a healthy majority.\n\n" +
			"Example:\n  linkd rejoin --config /etc/holdline/linkd.hcl",
		Flags:        []cli.Flag{configFlag()},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			file, err := loadAsOwner(c)
			if err != nil {
				return err
			}
			if err := recovery.Rejoin(file); err != nil {
				return err
			}
			fmt.Fprintf(c.App.Writer, "%s will set its data aside and rejoin: now if linkd is running, otherwise at its next start. Follow its progress with linkctl status.\n", file.Node.ID)
			return nil
		},
	}
}
