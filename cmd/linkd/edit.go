package main

import (
	"os"

	"github.com/holdline/holdline/linkd/setup"
	"github.com/urfave/cli/v2"
)

func editCommand() *cli.Command {
	var o setup.Changes
	var described setup.Options
	return &cli.Command{
		Name:  "edit",
		Usage: "change this node's listeners, switches, passwords or peers",
		Description: "Changes this node's files and reloads them. Clients of unchanged listeners stay connected.\n" +
			"Run it on each node's host. It keeps the file's comments, and saves the previous text as FILE.old.\n\nExamples:\n" +
			"  linkd edit --add-listener app\n" +
			"  linkd edit --add-switch branch --asterisk 10.2.0.6 --password-file ami.secret --probe --add-listener app --port 8490\n" +
			"  linkd edit --add-switch west --asterisk west=10.2.0.5 --island --password-file ami.secret --probe\n" +
			"  linkd edit --set-password pbx\n  linkd edit --move-peer n2=10.0.0.9",
		Flags: append([]cli.Flag{
			serviceConfigFlag(&o.File),
			&cli.StringFlag{Name: "add-listener", Usage: "add a listener for `PROTOCOL`: csta, cisco, app, ivr or sip", Destination: &o.Listener},
			&cli.StringFlag{Name: "switch", Usage: "`NAME` of the listener's switch, if there are several", Destination: &o.Switch},
			&cli.IntFlag{Name: "port", Usage: "the listener's `PORT`", DefaultText: "1040, 42027, 8480, 7700 or 5060", Destination: &o.Port},
			listFlag(&o.PBXs, "pbxs", "`IPS` or prefixes of the PBXs that a SIP listener trusts (default: --registrar, or the switch's links)"),
			textFlag(&o.Registrar, "registrar", "`IP:PORT` of the PBX to which a SIP listener proxies registrations"),
			listFlag(&o.Proxy, "add-proxy", "accept HAProxy at these `IPS` on the CSTA and Cisco listeners, whose clients reconnect"),
			listFlag(&o.NewPeers, "add-peer", "add two voters, each as `ID=HOST[:PORT]`; it takes effect when the node restarts"),
			&cli.StringFlag{Name: "move-peer", Usage: "give another node a new address: `ID=HOST[:PORT]`", Destination: &o.Peer},
			textFlag(&o.Password, "set-password", "replace this node's password for `SWITCH`; CSTA also needs --user or --login-file"),
			&cli.BoolFlag{Name: "yes", Usage: "skip the confirmation of --remove-switch, or of a password that the switch rejects", DisableDefaultText: true, Destination: &o.Yes},
			textFlag(&o.RemoveSwitch, "remove-switch", "remove the listeners and webhooks of switch `NAME`, and its block if the cluster no longer has it"),
			textFlag(&o.AddSwitch, "add-switch", "add switch `NAME` to this node, and to the cluster unless it has it; the Switch flags describe it"),
			cli.HelpFlag, // grouped help omits it otherwise
		}, switchFlags(&described)...),
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			o.Seed = described.Seed
			o.Probe = probeFlag(c)
			return setup.Edit(c.Context, o, setup.NewSystem(os.Stdin, c.App.Writer))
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
		Action: func(c *cli.Context) error {
			return setup.Reload(c.Context, file, setup.NewSystem(nil, c.App.Writer))
		},
	}
}

func serviceConfigFlag(to *string) cli.Flag {
	return &cli.StringFlag{Name: "config", Aliases: []string{"c"}, Usage: "node configuration `FILE` (default: /etc/holdline/linkd.hcl)", Destination: to}
}
