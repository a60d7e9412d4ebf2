package ctl

import (
	"context"
	"crypto/tls"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
	esl "github.com/holdline/holdline/transport/esl/inventory"
	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

func dnDiscoverCommand() *cli.Command {
	return &cli.Command{
		Name:      "discover",
		Usage:     "export the phones and queues of an Asterisk or a FreeSWITCH as CSV",
		ArgsUsage: "[FILE]",
		Description: "The leader queries the PBX with the address and login of each link. The row of an existing DN keeps its\n" +
			"settings. With --ami or --esl, linkctl logs in itself and needs no cluster, so the file lacks them.\n" +
			"On Asterisk, a numeric extension with a hint is a station,\n" +
			"and its endpoints are aliases. An endpoint with a numeric name is a station too. A queue is an ACD device.\n" +
			"If tenants have the same extensions, select one tenant's contexts with --context.\n" +
			"On FreeSWITCH, a numeric user is a station if the directory lists it, it is registered, or it is an agent's\n" +
			"contact. FusionPBX's directory may list none, so its unregistered phones are missing.\n" +
			"Review the file, because a trunk may have a numeric name, and then run linkctl dn import.\n\n" +
			examples("linkctl dn discover dns.csv",
				"linkctl dn discover --switch pbx --ami 10.0.0.5:5038 --user holdline --password-file asterisk.password dns.csv",
				"linkctl dn discover --switch pbx --esl 10.0.0.5:8021 --domain acme.example --password-file freeswitch.password dns.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "name of the switch (default: the cluster's only one)"},
			&cli.StringFlag{Name: "ami", Usage: "`ADDRESS` of the Manager Interface"},
			&cli.StringFlag{Name: "user", Usage: "AMI user, as named in manager.conf"},
			&cli.StringFlag{Name: "password-file", Usage: "`FILE` with the user's secret, or the event socket's password"},
			&cli.StringSliceFlag{Name: "context", Usage: "only the tenant whose hints are in these dialplan `CONTEXTS`, separated by commas"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "ami-tls", Usage: "connect with TLS"},
			&cli.StringFlag{Name: "ami-ca-file", Usage: "`FILE` with the CA certificates for --ami-tls, instead of the system's"},
			&cli.StringFlag{Name: "esl", Usage: "`ADDRESS` of FreeSWITCH's event socket, instead of --ami"},
			&cli.StringFlag{Name: "domain", Usage: "SIP `DOMAIN` of the FreeSWITCH tenant, if there are several"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "esl-tls", Usage: "connect with TLS, to a proxy"},
			&cli.StringFlag{Name: "esl-ca-file", Usage: "`FILE` with the CA certificates for --esl-tls, instead of the system's"},
		},
		Action: do(dnDiscover),
	}
}

func dnDiscover(ctx context.Context, c *cmd) error {
	file := c.Args().First()
	if (file == "" || file == "-") && c.out.json {
		return usagef("dn discover writes CSV: name a FILE")
	}
	table, err := c.discoverTable(ctx)
	if err != nil {
		return err
	}
	write := func(w io.Writer) error { return csv.NewWriter(w).WriteAll(table) }
	if file == "" || file == "-" {
		return write(c.std.Out)
	}
	if err := replaceFile(file, write); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return c.out.show(reply{
		object{{"file", file}, {"devices", len(table) - 1}},
		func(s *screen) { s.linef("%s: %s", file, english.Plural(len(table)-1, "device")) },
	})
}

// discoverTable returns the CSV table of dn discover.
func (c *cmd) discoverTable(ctx context.Context) ([][]string, error) {
	if c.IsSet("ami") || c.IsSet("esl") {
		sw, devices, err := c.discoverDirectly(ctx)
		return deviceTable(sw, devices), err
	}
	sw, devices, err := c.discoverByLink(ctx)
	if err != nil {
		return nil, err
	}
	existing, err := c.configured(ctx, sw, nil)
	if err != nil {
		return nil, err
	}
	return deviceTable(sw, devices, slices.Collect(maps.Values(existing))...), nil
}

// discoverByLink has the cluster list a switch's devices.
func (c *cmd) discoverByLink(ctx context.Context) (sw string, devices []inventory.Device, err error) {
	direct := []string{"user", "password-file", "domain", "ami-tls", "ami-ca-file", "esl-tls", "esl-ca-file"}
	if i := slices.IndexFunc(direct, c.IsSet); i >= 0 {
		return "", nil, usagef("--%s needs --ami or --esl: omit it to use the cluster's link", direct[i])
	}
	r, err := c.api.Discover(ctx, &apipb.DiscoverRequest{Read: c.read(), Switch: c.String("switch"), Contexts: c.StringSlice("context")})
	if err != nil {
		return "", nil, err
	}
	c.warn(each(r.Warnings, func(text string) string { return "linkctl: warning: " + text }))
	for _, d := range r.Devices {
		devices = append(devices, inventory.Device{Number: d.Id, Kind: d.Kind, Aliases: d.Aliases, DisplayName: d.DisplayName})
	}
	return r.Switch, devices, nil
}

// discoverDirectly logs in to the PBX that the flags name.
func (c *cmd) discoverDirectly(ctx context.Context) (sw string, devices []inventory.Device, err error) {
	discover, needed, foreign := c.asteriskDevices, []string{"switch", "ami", "user", "password-file"}, []string{"domain", "esl-tls", "esl-ca-file"}
	if c.String("esl") != "" {
		discover, needed, foreign = c.freeswitchDevices, []string{"switch", "esl", "password-file"}, []string{"ami", "user", "ami-tls", "ami-ca-file"}
	}
	for _, flag := range needed {
		if c.String(flag) == "" {
			return "", nil, usagef("dn discover needs --%s", strings.Replace(flag, "ami", "ami or --esl", 1))
		}
	}
	if i := slices.IndexFunc(foreign, c.IsSet); i >= 0 {
		return "", nil, usagef("--%s does not apply with --%s", foreign[i], needed[1])
	}
	ctx, cancel := context.WithTimeout(ctx, holder(c.Context, "timeout").Duration("timeout"))
	defer cancel()
	password, err := textfile.ReadPassword(c.String("password-file"))
	if err != nil {
		return "", nil, err
	}
	devices, err = discover(ctx, password)
	return c.String("switch"), devices, err
}

// dialPBX connects to the address of the flag ami or esl, with TLS if that flag's companions ask for it.
func (c *cmd) dialPBX(ctx context.Context, flag string) (_ net.Conn, err error) {
	if !c.Bool(flag + "-tls") {
		return new(net.Dialer).DialContext(ctx, "tcp", c.String(flag))
	}
	secure := &tls.Config{MinVersion: tls.VersionTLS12}
	if file := c.String(flag + "-ca-file"); file != "" {
		if secure.RootCAs, err = tlsfiles.Authorities(file); err != nil {
			return nil, err
		}
	}
	return (&tls.Dialer{Config: secure}).DialContext(ctx, "tcp", c.String(flag))
}

func (c *cmd) asteriskDevices(ctx context.Context, password string) ([]inventory.Device, error) {
	var rows inventory.Lists
	conn, err := c.dialPBX(ctx, "ami")
	if err == nil {
		rows, err = inventory.Read(ctx, conn, ami.Options{User: c.String("user"), Secret: password})
	}
	if err != nil {
		return nil, fmt.Errorf("list the phones and queues of Asterisk at %s: %w", c.String("ami"), err)
	}
	tenant, err := rows.OfTenant(c.StringSlice("context"))
	if err != nil {
		return nil, usagef("%v", err)
	}
	if queues := rows.UnassignedQueues(c.StringSlice("context")); len(queues) > 0 {
		c.warn([]string{fmt.Sprintf("linkctl: warning: no member shows the tenant of the queues %q: remove those of other tenants before the import", queues)})
	}
	return tenant.Devices(), nil
}

func (c *cmd) freeswitchDevices(ctx context.Context, password string) (devices []inventory.Device, err error) {
	if _, _, err := net.SplitHostPort(c.String("esl")); err != nil {
		return nil, usagef("--esl needs a host and a port, such as 10.0.0.5:8021")
	}
	var t *esl.Tenant
	conn, err := c.dialPBX(ctx, "esl")
	if err == nil {
		t, err = esl.Read(ctx, conn, esl.Options{Password: password, Domain: c.String("domain"), Context: strings.Join(c.StringSlice("context"), ",")})
	}
	switch {
	case errors.Is(err, esl.ErrDomain):
		return nil, usagef("%v", err)
	case err != nil:
		return nil, fmt.Errorf("list the phones and queues of FreeSWITCH at %s: %w", c.String("esl"), err)
	}
	if t.NoCallCenter {
		c.warn([]string{"linkctl: warning: no queues are listed, because FreeSWITCH has not loaded mod_callcenter"})
	}
	for _, number := range t.Stations {
		devices = append(devices, inventory.Device{Number: number, Kind: "station", DisplayName: t.DisplayNames[number]})
	}
	for _, name := range t.Queues {
		devices = append(devices, inventory.Device{Number: name, Kind: "acd"})
	}
	return devices, t.Empty()
}
