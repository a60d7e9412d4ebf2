package main

import (
	"slices"

	"github.com/holdline/holdline/linkd/setup"
	"github.com/urfave/cli/v2"
)

func initCommand() *cli.Command {
	var o setup.Options
	return &cli.Command{
		Name:  "init",
		Usage: "generate the cluster secret and each node's configuration file",
		Description: "At a terminal it prompts for settings that the flags omit. It prints the next steps, and overwrites no file.\n" +
			"The default is one node on this host. Lists are separated by commas.\n" +
			"Write a host or a link as SITE=HOST to name its site.\n" +
			"Give each T-Server's host an edge if it runs Linux and may hold the cluster secret and call data.\n" +
			"Otherwise use --haproxy.\n\nExamples:\n" +
			"  linkd init --hosts east=10.1.0.1,west=10.2.0.1,north=10.3.0.1 \\\n" +
			"    --csta east=10.1.0.5:1040,west=10.2.0.5:1040 --dns 1000-1099 \\\n" +
			"    --clients primary=10.1.0.11,backup=10.2.0.11 --edges east=10.1.0.11,west=10.2.0.11\n" +
			"  linkd init --asterisk 127.0.0.1 --user admin --password-file ami.secret --probe\n" +
			"  linkd init --hosts 10.1.0.1,10.1.0.2,10.1.0.3 --asterisk 10.1.0.5 --password-file ami.secret --probe --listeners app\n" +
			"  linkd init --hosts east=10.1.0.1,west=10.2.0.1 --witness north=10.3.0.1 --asterisk 10.1.0.5\n" +
			"  linkd init --from /etc/holdline/linkd.hcl --edges 10.0.1.12 --listeners csta,app\n" +
			"  linkd init --from /etc/holdline/linkd.hcl --replace n2=10.0.0.9",
		Flags: slices.Concat(group("Cluster",
			listFlag(&o.Hosts, "hosts", "run one voting node on each of these `HOSTS`"),
			listFlag(&o.Witness, "witness", "for two sites: run a node that only votes on this `HOST` at a third site"),
			&cli.IntFlag{Name: "nodes", Usage: "run `N` voting nodes on this host", DefaultText: "1", Destination: &o.Nodes},
			textFlag(&o.Site, "site", "`NAME` of the site of the new nodes that name none"),
			textFlag(&o.Dir, "dir", "write to `DIR` (default: ./holdline; for root and nodes on this host /etc/holdline)"),
		), group("CTI clients",
			listFlag(&o.Clients, "clients", "`[NAME=]IP` or prefix of each CTI client (default: the edges and proxies)"),
			listFlag(&o.Listeners, "listeners", "the clients' `PROTOCOLS`: csta (default), cisco, app, ivr"),
			listFlag(&o.Edges, "edges", "run one edge node (non-voting, serves local clients) on each of these `HOSTS`"),
			listFlag(&o.HAProxy, "haproxy", "for clients that cannot have an edge: configure HAProxy on the hosts with these `IPS`"),
		), group("Later changes",
			textFlag(&o.From, "from", "add nodes to the cluster of the node that runs with this `FILE`"),
			textFlag(&o.Replace, "replace", "with --from: write the files for the new host of a voter or an edge, given as `ID[=HOST]`"),
			textFlag(&o.Switch, "switch", "with --from: `NAME` of the switch for --listeners, if there are several"),
		), switchFlags(&o), []cli.Flag{cli.HelpFlag}), // grouped help omits it otherwise
		Before:       exactly(0, "no argument"),
		OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			o.Probe = probeFlag(c)
			return setup.Run(c.Context, o, setup.NewSystem(c.App.Reader, c.App.Writer))
		},
	}
}

// switchFlags describe a switch, for linkd init and linkd edit.
func switchFlags(o *setup.Options) []cli.Flag {
	return slices.Concat(group("Switch",
		listFlag(&o.Asterisk, "asterisk", "`HOST[:PORT]` of Asterisk's Manager Interface, on each server of the PBX"),
		listFlag(&o.FreeSWITCH, "freeswitch", "`HOST[:PORT]` of FreeSWITCH's event socket, on each server of the PBX"),
		&cli.BoolFlag{Name: "same-server", Usage: "all addresses of --asterisk or --freeswitch lead to one server", DisableDefaultText: true, Destination: &o.SameServer},
		&cli.BoolFlag{Name: "island", Usage: "each site of the addresses has its own switch, which its node keeps serving in a partition; that node's crash interrupts the switch", DisableDefaultText: true, Destination: &o.Island},
		listFlag(&o.CSTA, "csta", "`HOST:PORT` of each CSTA link, in order of priority"),
		listFlag(&o.BroadWorks, "broadworks", "`HOST[:PORT]` of each XSP; port 443 implies --tls"),
		&cli.BoolFlag{Name: "probe", Usage: "connect to the switch without confirmation, to test the login, discover DNs or choose CSTA settings; --probe=false never connects", DisableDefaultText: true},
		&cli.BoolFlag{Name: "hot-standby", Usage: "give each node its own BroadWorks subscriptions, so that a failover needs no redelivery", DisableDefaultText: true, Destination: &o.HotStandby},
		textFlag(&o.Profile, "profile", "`NAME` of a CSTA switch's profile"),
		textFlag(&o.Standby, "standby", "`MODE` of the standby links: hot, warm or cold"),
	), group("Trial beside a live system",
		&cli.BoolFlag{Name: "trial", Usage: "change nothing at the switch until linkctl trial end", DisableDefaultText: true, Destination: &o.Trial},
		&cli.IntFlag{Name: "trial-associations", Usage: "on CSTA, the whole cluster may open `N` associations", DefaultText: "none", Destination: &o.TrialAssociations},
		&cli.IntFlag{Name: "trial-monitors", Usage: "on CSTA, the whole cluster may have `N` monitors per DN", DefaultText: "none", Destination: &o.TrialMonitors},
		textFlag(&o.TestDN, "test-dn", testDNUsage),
	), group("Switch login",
		textFlag(&o.User, "user", "login `NAME` at the switch (default for Asterisk: holdline)"),
		textFlag(&o.PasswordFile, "password-file", "`FILE` with the login's password, or - for stdin (default: HOLDLINE_PASSWORD_PBX, named after the switch, or a prompt; init generates one for a new Asterisk user)"),
		textFlag(&o.LoginFile, "login-file", "`FILE` with the vendor's CSTA login data, instead of --user"),
		&cli.BoolFlag{Name: "tls", Usage: "connect to the switch with TLS", DisableDefaultText: true, Destination: &o.TLS},
		textFlag(&o.CAFile, "tls-ca", "`FILE` with the CA of the switch's certificate"),
	), group("Switch numbers",
		listFlag(&o.Context, "context", "dialplan `CONTEXT` for phones; on Asterisk it selects a tenant"),
		textFlag(&o.Domain, "domain", "SIP `DOMAIN` of a FreeSWITCH tenant, or that of BroadWorks user IDs (default: that of --user)"),
		listFlag(&o.DNs, "dns", "directory `NUMBERS` of phones, such as 1000-1099,2000; with --island, east=1000-1099 is for one site"),
		listFlag(&o.Queues, "queues", "`NUMBERS` of ACD queues, written as for --dns"),
		textFlag(&o.QueuesConf, "queues-conf", "Asterisk's queues.conf, as a `FILE` on this host, for each queue's wrapuptime"),
	))
}

// probeFlag is the value of --probe; nil if it is absent.
func probeFlag(c *cli.Context) *bool {
	if !c.IsSet("probe") {
		return nil
	}
	return new(c.Bool("probe"))
}
