// Command linkd runs a Holdline node, or a whole cluster to look at.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/cmd/internal/journald"
	"github.com/holdline/holdline/linkd"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/cmdline"
	"github.com/urfave/cli/v2"
)

// errUsage is a mistake in the command line: exit status 2.
var errUsage = errors.New("usage")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	program := app()
	err := program.RunContext(ctx, cmdline.FlagsFirst(program, cmdline.HelpAsFlag(program, os.Args)))
	stop()
	if err == nil {
		return
	}
	if strings.HasPrefix(err.Error(), "Required flag") { // urfave/cli has no type for it
		err = fmt.Errorf("%w: --config FILE is required", errUsage)
	}
	fmt.Fprintln(journald.Wrap(os.Stderr, hclog.Error), "linkd:", err)
	if errors.Is(err, errUsage) || errors.Is(err, linkd.ErrInitInput) || errors.As(err, new(config.Errors)) {
		os.Exit(2)
	}
	os.Exit(1)
}

func app() *cli.App {
	return &cli.App{
		Name:            "linkd",
		Usage:           "high availability for CTI links, calls and client sessions",
		Version:         linkd.Version(),
		HideHelpCommand: true,
		Writer:          os.Stdout,
		ErrWriter:       journald.Wrap(os.Stderr, hclog.Warn),
		Description:     "`linkd init` sets up a cluster for your switch, and `linkd dev` runs a demo.\nThe packages install the manual (docs/...) in /usr/share/doc/holdline.",
		Commands:        []*cli.Command{initCommand(), editCommand(), reloadCommand(), runCommand(), checkCommand(), probeCommand(), recoverCommand(), rejoinCommand(), devCommand(), versionCommand()},
		// What urfave/cli would print and exit with by itself is decided in main.
		ExitErrHandler: func(*cli.Context, error) {},
		OnUsageError:   usageError,
		Action: func(c *cli.Context) error {
			if c.Args().Present() {
				return fmt.Errorf("%w: unknown command %q: see linkd --help", errUsage, c.Args().First())
			}
			return cli.ShowAppHelp(c)
		},
	}
}

func usageError(_ *cli.Context, err error, _ bool) error {
	return fmt.Errorf("%w: %w: see --help", errUsage, err)
}

// exactly refuses surplus arguments, which urfave/cli would ignore.
func exactly(n int, what string) cli.BeforeFunc {
	return func(c *cli.Context) error {
		if c.NArg() != n {
			return fmt.Errorf("%w: %s takes %s", errUsage, c.Command.Name, what)
		}
		return nil
	}
}

func configFlag() cli.Flag {
	return &cli.StringFlag{Name: "config", Aliases: []string{"c"}, Required: true, Usage: "node configuration `FILE` (docs/reference/configuration.md)"}
}

func runCommand() *cli.Command {
	return &cli.Command{
		Name:  "run",
		Usage: "run a node until SIGTERM or SIGINT",
		Description: "A leader transfers leadership before it exits. SIGHUP reloads the file, as linkd reload does.\n" +
			"The environment variable HOLDLINE_HOLD_LEVEL keeps an upgrade reversible (docs/guides/upgrade.md).\n\n" +
			"Example:\n  linkd run --config /etc/holdline/linkd.hcl",
		Flags: []cli.Flag{
			configFlag(),
			&cli.BoolFlag{Name: "skip-resync", Hidden: true, Usage: "injected fault: a new leader skips the resync"},
			&cli.StringFlag{Name: "cut-off", Hidden: true, Usage: "injected fault: partition this node from the others while `FILE` exists"},
			&cli.StringFlag{Name: "dead-hosts", Hidden: true, Usage: "injected fault: the Raft addresses in `FILE` accept no connection"},
			&cli.BoolFlag{Name: "spoil-state", Hidden: true, Usage: "injected fault: corrupt this node's state"},
		},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			again := make(chan os.Signal, 1)
			signal.Notify(again, syscall.SIGHUP) // whose default is to kill
			read := func() (*config.Config, error) { return config.Load(c.String("config")) }
			file, err := read()
			if errors.Is(err, os.ErrNotExist) {
				return fmt.Errorf("%w: create it with linkd init", err)
			} else if err != nil {
				return err
			}
			if err := linkd.ActAsOwner(file.Node.DataDir, true, c.App.ErrWriter); err != nil {
				return err
			}
			return linkd.Run(c.Context, file, linkd.NewLogger(file, c.App.ErrWriter), linkd.Reload{When: again, Read: read, File: c.String("config")}, linkd.Faults{SkipResync: c.Bool("skip-resync"), SpoilState: c.Bool("spoil-state"), CutOff: c.String("cut-off"), DeadHosts: c.String("dead-hosts")})
		},
	}
}

func versionCommand() *cli.Command {
	return &cli.Command{
		Name:         "version",
		Usage:        "print the version, commit and commit date",
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			_, err := fmt.Fprintf(c.App.Writer, "linkd %s, %s\n", linkd.Version(), linkd.Build())
			return err
		},
	}
}
