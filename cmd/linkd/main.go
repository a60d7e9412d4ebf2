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
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/cmdline"
	"github.com/urfave/cli/v2"
)

// errUsage is a mistake in the command line: exit status 2.
var errUsage = errors.New("usage")

// errEnvironment is a mistake that linkd check has found in an environment variable: exit status 2.
var errEnvironment = errors.New("environment")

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
	if errors.Is(err, errUsage) || errors.Is(err, errEnvironment) || errors.Is(err, setup.ErrInput) || errors.As(err, new(config.Errors)) {
		os.Exit(2)
	}
	os.Exit(1)
}

func app() *cli.App {
	return &cli.App{
		Name:            "linkd",
		Usage:           "high availability for CTI links, calls and client sessions",
		Version:         api.Version(),
		HideHelpCommand: true,
		Writer:          os.Stdout,
		ErrWriter:       journald.Wrap(os.Stderr, hclog.Warn),
		Description:     "`linkd init` sets up a cluster for your switch, and `linkd dev` runs a demo.\nThe packages install the manual (docs/...) in /usr/share/doc/holdline.",
		Commands:        []*cli.Command{initCommand(), editCommand(), reloadCommand(), runCommand(), checkCommand(), probeCommand(), recoverCommand(), rejoinCommand(), devCommand(), devNodeCommand(), versionCommand()},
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

func versionCommand() *cli.Command {
	return &cli.Command{
		Name:         "version",
		Usage:        "print the version, commit and commit date",
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			_, err := fmt.Fprintf(c.App.Writer, "linkd %s, %s\n", api.Version(), api.Build())
			return err
		},
	}
}
