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

	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/textfile"
	"github.com/holdline/holdline/transport/tlsfiles"
)

func dnDiscoverCommand() *cli.Command {
	return &cli.Command{
		Name:      "discover",
		Usage:     "write an Asterisk's phones and queues as CSV",
		ArgsUsage: "[FILE]",
		Description: "Logs in to the Manager Interface itself, and needs no cluster. A numeric extension with a hint is a station,\n" +
			"and its endpoints are aliases. So is an endpoint with a numeric name. A queue is an ACD device.\n" +
			"If tenants have the same extensions, select one tenant's contexts with --context.\n" +
			"Review the file, because a trunk may have a numeric name, and then run linkctl dn import.\n\n" +
			examples("linkctl dn discover --switch pbx --ami 10.0.0.5:5038 --user holdline --password-file asterisk.password dns.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "name of the switch, for the first column"},
			&cli.StringFlag{Name: "ami", Usage: "`ADDRESS` of the Manager Interface"},
			&cli.StringFlag{Name: "user", Usage: "user of manager.conf"},
			&cli.StringFlag{Name: "password-file", Usage: "`FILE` with the user's secret"},
			&cli.StringSliceFlag{Name: "context", Usage: "only the tenant whose hints are in these dialplan `CONTEXTS`, separated by commas"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "ami-tls", Usage: "connect with TLS"},
			&cli.StringFlag{Name: "ami-ca-file", Usage: "`FILE` with the authorities for --ami-tls, instead of the system's"},
		},
		Action: do(dnDiscover),
	}
}

func dnDiscover(ctx context.Context, c *cmd) error {
	for _, flag := range []string{"switch", "ami", "user", "password-file"} {
		if c.String(flag) == "" {
			return usagef("dn discover needs --%s", flag)
		}
	}
	file := c.Args().First()
	if (file == "" || file == "-") && c.out.json {
		return usagef("dn discover writes CSV: name a FILE")
	}
	ctx, cancel := context.WithTimeout(ctx, holder(c.Context, "timeout").Duration("timeout"))
	defer cancel()
	rows, err := c.asteriskLists(ctx)
	if err != nil {
		return fmt.Errorf("read the lists of Asterisk at %s: %w", c.String("ami"), err)
	}
	if rows, err = ofTenant(rows, c.StringSlice("context")); err != nil {
		return err
	}
	table := discovered(c.String("switch"), rows)
	write := func(w io.Writer) error { return csv.NewWriter(w).WriteAll(table) }
	if file == "" || file == "-" {
		return write(c.std.Out)
	}
	if err := replaceFile(file, write); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return c.out.show(reply{
		object{{"file", file}, {"devices", len(table) - 1}},
		func(s *screen) { s.linef("%s: %s", file, plural(len(table)-1, "device")) },
	})
}

// asteriskLists reads the rows of the lists of hints, devices and queues. An Asterisk may lack the
// module for some of them.
func (c *cmd) asteriskLists(ctx context.Context) (rows []*ami.Message, err error) {
	o := ami.Options{User: c.String("user"), Classes: []string{"system", "dialplan"}}
	if o.Secret, err = textfile.ReadPassword(c.String("password-file")); err != nil {
		return nil, err
	}
	if c.Bool("ami-tls") {
		host, _, _ := net.SplitHostPort(c.String("ami")) // a wrong address fails below
		o.TLS = &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
		if file := c.String("ami-ca-file"); file != "" {
			if o.TLS.RootCAs, err = tlsfiles.Authorities(file); err != nil {
				return nil, err
			}
		}
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.String("ami"))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	client, err := ami.Open(ctx, conn, o)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = client.Close() })
	go func() { _ = client.Run(func(*ami.Message) {}, func(error) {}) }() // it ends with the connection, and fails what is pending
	for _, list := range []string{"ExtensionStateList", "DeviceStateList", "QueueStatus"} {
		done := make(chan error, 1)
		if err := client.Ask(ami.NewAction(list), func(a ami.Answer, err error) {
			rows = append(rows, a.Rows...)
			done <- err
		}); err != nil {
			return nil, err
		}
		if err := <-done; err != nil && (!errors.Is(err, ami.ErrRefused) || strings.Contains(err.Error(), "Permission denied")) {
			return nil, fmt.Errorf("%s (the user needs write = reporting): %w", list, err)
		}
	}
	return rows, nil
}

func isExtension(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// asteriskEndpoint returns the endpoint in a device name such as PJSIP/1001; empty if it has none.
func asteriskEndpoint(device string) string {
	if tech, name, _ := strings.Cut(strings.TrimSpace(device), "/"); slices.Contains([]string{"PJSIP", "SIP", "IAX2"}, strings.ToUpper(tech)) {
		return name
	}
	return ""
}

// hintedEndpoints returns the endpoints of a row that is the hint of a numeric extension.
func hintedEndpoints(m *ami.Message) []string {
	if m.Event() != "ExtensionStatus" || !isExtension(m.Get("Exten")) {
		return nil
	}
	devices, _, _ := strings.Cut(m.Get("Hint"), ",")
	return slices.DeleteFunc(each(strings.Split(devices, "&"), asteriskEndpoint), func(name string) bool { return name == "" })
}

// discovered makes the CSV table of the rows, in which hints come first. An endpoint belongs to the
// first DN that names it, and a hint for another DN's endpoint is only a lamp.
func discovered(sw string, rows []*ami.Message) [][]string {
	kinds, aliases, taken := map[string]string{}, map[string][]string{}, map[string]bool{}
	for _, ownName := range []bool{true, false} {
		for _, m := range rows {
			dn, names := m.Get("Exten"), hintedEndpoints(m)
			if slices.Contains(names, dn) != ownName {
				continue
			}
			for _, name := range names {
				if !taken[name] {
					if kinds[dn], taken[name], taken[dn] = "station", true, true; name != dn {
						aliases[dn] = append(aliases[dn], name)
					}
				}
			}
		}
	}
	for _, m := range rows {
		switch name, queue := asteriskEndpoint(m.Get("Device")), m.Get("Queue"); {
		case m.Event() == "DeviceStateChange" && isExtension(name) && !taken[name]:
			kinds[name] = "station"
		case m.Event() == "QueueParams" && kinds[queue] == "":
			kinds[queue] = "acd"
		}
	}
	table := [][]string{columns[:4]}
	for _, dn := range slices.Sorted(maps.Keys(kinds)) {
		table = append(table, []string{
			writeCell("switch", []string{sw}, false), writeCell("id", []string{dn}, false), kinds[dn], writeCell("aliases", aliases[dn], false),
		})
	}
	return table
}
