package main

import (
	"github.com/holdline/holdline/linkd"
	"github.com/urfave/cli/v2"
)

func editCommand() *cli.Command {
	var o linkd.EditOptions
	var described linkd.InitOptions
	return &cli.Command{
		Name:  "edit",
		Usage: "add a listener or a switch, or change a password or a peer's address",
		Description: "Changes this node's files and reloads them, without disconnecting clients. Run it on each node's host.\n" +
			"Keeps the file's comments, and saves the previous text as FILE.old.\n\nExamples:\n" +
			"  linkd edit --add-listener app\n" +
			"  linkd edit --add-switch branch --asterisk 10.2.0.6 --password-file ami.secret --probe --add-listener app --port 8490\n" +
			"  linkd edit --set-password pbx\n  linkd edit --move-peer n2=10.0.0.9",
		Flags: append([]cli.Flag{
			serviceConfigFlag(&o.File),
			&cli.StringFlag{Name: "add-listener", Usage: "add a listener for `PROTOCOL`: csta, cisco or app", Destination: &o.Listener},
			&cli.StringFlag{Name: "switch", Usage: "`NAME` of the listener's switch, if there are several", Destination: &o.Switch},
			&cli.IntFlag{Name: "port", Usage: "the listener's `PORT`", DefaultText: "1040, 42027 or 8480", Destination: &o.Port},
			&cli.StringFlag{Name: "move-peer", Usage: "give another node a new address: `ID=HOST[:PORT]`", Destination: &o.Peer},
			textFlag(&o.Password, "set-password", "replace this node's password for `SWITCH`; CSTA also needs --user or --login-file"),
			textFlag(&o.AddSwitch, "add-switch", "add switch `NAME` to this node, and to the cluster unless it has it; the following flags describe it"),
		}, switchFlags(&described)...),
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			o.Seed = described.Seed
			o.Probe = probeFlag(c)
			return linkd.Edit(c.Context, o, c.App.Writer)
		},
	}
}

func reloadCommand() *cli.Command {
	var file string
	return &cli.Command{
		Name:  "reload",
		Usage: "have the running node read its configuration file again",
		Description: "Takes new listeners, webhooks, credentials and log_level, and prints the changes. Only the clients of a\n" +
			"changed or removed listener are disconnected. A bad file changes nothing: the command prints why, and\n" +
			"exits with 2. systemctl reload runs this command.\n\nExample:\n  linkd reload",
		Flags:        []cli.Flag{serviceConfigFlag(&file)},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action:       func(c *cli.Context) error { return linkd.RequestReload(c.Context, file, c.App.Writer) },
	}
}

func serviceConfigFlag(to *string) cli.Flag {
	return &cli.StringFlag{Name: "config", Aliases: []string{"c"}, Usage: "node configuration `FILE` (default: /etc/holdline/linkd.hcl)", Destination: to}
}
