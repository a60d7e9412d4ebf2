package main

import (
	"github.com/holdline/holdline/linkd"
	"github.com/urfave/cli/v2"
)

func initCommand() *cli.Command {
	var o linkd.InitOptions
	text := func(to *string, name, usage string) cli.Flag {
		return &cli.StringFlag{Name: name, Usage: usage, Destination: to}
	}
	list := func(to *string, name, usage string) cli.Flag {
		return &cli.GenericFlag{Name: name, Usage: usage, Value: (*commaList)(to)}
	}
	return &cli.Command{
		Name:  "init",
		Usage: "generate the cluster secret and each node's configuration file",
		Description: "At a terminal it prompts for settings that the flags omit. It prints the next steps, and overwrites no file.\n" +
			"The default is one node on this host. Lists are separated by commas.\n" +
			"Write a host or a link as SITE=HOST to name its site.\n\nExamples:\n" +
			"  linkd init --asterisk 127.0.0.1 --user admin --password-file ami.secret --probe\n" +
			"  linkd init --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --csta 10.0.2.1:1040 --dns 1000-1999 --clients 10.0.1.11\n" +
			"  linkd init --hosts east=10.1.0.1,west=10.2.0.1,north=10.3.0.1 --csta east=10.1.0.5:1040,west=10.2.0.5:1040\n" +
			"  linkd init --hosts east=10.1.0.1,west=10.2.0.1 --witness north=10.3.0.1 --asterisk 10.1.0.5\n" +
			"  linkd init --from /etc/holdline/linkd.hcl --edges 10.0.1.12 --listeners csta,app\n" +
			"  linkd init --from /etc/holdline/linkd.hcl --replace n2=10.0.0.9",
		Flags: []cli.Flag{
			list(&o.Hosts, "hosts", "run one voting node on each of these `HOSTS`"),
			list(&o.Witness, "witness", "for two sites: run a node that only votes on this `HOST` at a third site"),
			&cli.IntFlag{Name: "nodes", Usage: "run `N` voting nodes on this host", DefaultText: "1", Destination: &o.Nodes},
			list(&o.Edges, "edges", "run one edge node (non-voting, serves local clients) on each of these `HOSTS`"),
			text(&o.From, "from", "add nodes to an existing cluster, given a node's configuration `FILE`"),
			text(&o.Replace, "replace", "with --from: write the files for a voter's new host, given as `ID[=HOST]`"),
			text(&o.Site, "site", "`NAME` of the site of the new nodes that name none"),
			text(&o.Switch, "switch", "with --from: `NAME` of the switch for --listeners, if there are several"),
			text(&o.Dir, "dir", "write to `DIR` (default: ./holdline; for root and nodes on this host /etc/holdline)"),
			list(&o.Asterisk, "asterisk", "`HOST[:PORT]` of Asterisk's Manager Interface"),
			list(&o.FreeSWITCH, "freeswitch", "`HOST[:PORT]` of FreeSWITCH's event socket"),
			list(&o.CSTA, "csta", "`HOST:PORT` of each CSTA link, in order of priority"),
			list(&o.BroadWorks, "broadworks", "`HOST[:PORT]` of each XSP; port 443 implies --tls"),
			text(&o.User, "user", "login `NAME` at the switch (default for Asterisk: holdline)"),
			text(&o.PasswordFile, "password-file", "`FILE` with the login's password, or - for stdin (default: HOLDLINE_PASSWORD_PBX or a prompt; generated for a new Asterisk user)"),
			text(&o.LoginFile, "login-file", "`FILE` with the vendor's CSTA login data, instead of --user"),
			&cli.BoolFlag{Name: "tls", Usage: "connect to the switch with TLS", DisableDefaultText: true, Destination: &o.TLS},
			text(&o.CAFile, "tls-ca", "`FILE` with the CA of the switch's certificate"),
			&cli.BoolFlag{Name: "probe", Usage: "connect to the switch without confirmation, to discover DNs or choose CSTA settings; --probe=false never connects", DisableDefaultText: true},
			text(&o.Profile, "profile", "`NAME` of a CSTA switch's profile"),
			text(&o.Standby, "standby", "`MODE` of the standby links: hot, warm or cold"),
			list(&o.Context, "context", "dialplan `CONTEXT` for phones; on Asterisk it selects a tenant"),
			text(&o.Domain, "domain", "SIP `DOMAIN` of a FreeSWITCH tenant, or that of BroadWorks user IDs (default: that of --user)"),
			list(&o.DNs, "dns", "`NUMBERS` of phones, such as 1000-1099,2000"),
			list(&o.Queues, "queues", "`NUMBERS` of ACD queues"),
			list(&o.Clients, "clients", "`[NAME=]IP` or prefix of each CTI client (default: the edges)"),
			list(&o.Listeners, "listeners", "the clients' `PROTOCOLS`: csta (default), cisco, app"),
		},
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			if c.IsSet("probe") {
				o.Probe = new(c.Bool("probe"))
			}
			return linkd.Init(c.Context, o, c.App.Reader, c.App.Writer)
		},
	}
}

// commaList is a flag that collects its values if it is repeated.
type commaList string

func (l *commaList) String() string { return string(*l) }

func (l *commaList) Set(text string) error {
	if *l != "" {
		*l += ","
	}
	*l += commaList(text)
	return nil
}
