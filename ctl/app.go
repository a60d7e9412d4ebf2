package ctl

import (
	"context"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/cmdline"
)

// Std is where a command reads its input and writes its answer.
type Std struct {
	In       io.Reader
	Out, Err io.Writer
}

// Run runs one command line, args[0] being the program's name, and returns the
// status to exit with. When ctx ends, the command ends with 130.
func Run(ctx context.Context, std Std, args []string) int {
	return RunOn(ctx, nil, std, args)
}

// RunOn is Run with a dialer for the nodes' API, such as that of a simulated network.
func RunOn(ctx context.Context, dialer api.Dialer, std Std, args []string) int {
	app := newApp(std)
	app.Metadata = map[string]any{dialerKey: dialer}
	args = cmdline.HelpAsFlag(app, args)
	return exit(ctx, std.Err, app.RunContext(ctx, cmdline.FlagsFirst(app, args)))
}

// dialerKey names the api.Dialer in the app's metadata.
const dialerKey = "dialer"

func newApp(std Std) *cli.App {
	app := &cli.App{
		Name:                  "linkctl",
		Usage:                 "administer a Holdline cluster",
		CustomAppHelpTemplate: helpTemplate(),
		Version:               api.Version(),
		Reader:                std.In,
		Writer:                std.Out,
		ErrWriter:             std.Err,
		HideHelpCommand:       true,
		EnableBashCompletion:  false, // see completion.go
		Flags:                 globalFlags(true),
		Commands: slices.Concat(
			group("Cluster", noun(membersCommand()), resyncCommand(), statusCommand(), noun(alarmsCommand()), leaderCommand(), failoverCommand(),
				noun(gapsCommand()), noun(linksCommand()), noun(sitesCommand()), noun(trialCommand())),
			group("Configuration", noun(switchCommand()), noun(dnCommand()), applyCommand(), exportCommand(), noun(clientCommand()), noun(tokenCommand()), secretCommand()),
			group("This program", loginCommand(), logoutCommand(), completionCommand(), versionCommand()),
			group("Records", backupCommand(), restoreCommand(), archiveCommand()),
			group("Live state", noun(callsCommand()), noun(sessionsCommand()), noun(monitorsCommand()), noun(intentsCommand()), watchCommand()),
			group("Troubleshooting", traceCommand(), logCommand(), debugCommand(), noun(auditCommand())),
		),
	}
	guard(app)
	return app
}
