package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/urfave/cli/v2"
)

func runCommand() *cli.Command {
	return &cli.Command{
		Name:  "run",
		Usage: "run a node until SIGTERM or SIGINT",
		Description: "A leader transfers leadership before it exits. SIGHUP reloads the file, as linkd reload does.\n" +
			"The environment variable HOLDLINE_HOLD_LEVEL keeps an upgrade reversible (docs/guides/upgrade.md).\n\n" +
			"Example:\n  linkd run --config /etc/holdline/linkd.hcl",
		Flags:        []cli.Flag{configFlag()},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action:       func(c *cli.Context) error { return runNode(c, daemon.Faults{}) },
	}
}

// devNodeCommand runs the nodes of linkd dev. Only this command can inject faults, so a service cannot.
func devNodeCommand() *cli.Command {
	var faults daemon.Faults
	return &cli.Command{
		Name:   drill.NodeCommand,
		Usage:  "run a node of linkd dev, with injected faults",
		Hidden: true,
		Flags: []cli.Flag{
			configFlag(),
			&cli.BoolFlag{Name: "skip-resync", Destination: &faults.SkipResync, Usage: "a new leader skips the resync"},
			&cli.StringFlag{Name: "cut-off", Destination: &faults.CutOff, Usage: "partition this node from the others while `FILE` exists"},
			&cli.StringFlag{Name: "dead-hosts", Destination: &faults.DeadHosts, Usage: "the Raft addresses in `FILE` accept no connection"},
		},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action:       func(c *cli.Context) error { return runNode(c, faults) },
	}
}

func runNode(c *cli.Context, faults daemon.Faults) error {
	// By default SIGHUP ends the process, so it is caught before anything else.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)

	path := c.String("config")
	read := func() (*config.Config, error) { return config.Load(path) }
	file, err := read()
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%w: create it with linkd init", err)
	} else if err != nil {
		return err
	}
	if err := process.ActAsOwner(file.Node.DataDir, true, c.App.ErrWriter); err != nil {
		return err
	}
	return daemon.RunProcess(c.Context, daemon.Options{
		Host:   host.System(),
		Config: file,
		Logger: daemon.NewLogger(file, c.App.ErrWriter),
		Reload: daemon.Reload{When: hangups, Read: read, File: path},
		Faults: faults,
	})
}
