package ctl

import (
	"context"
	"crypto/tls"
	"encoding/csv"
	"fmt"
	"io"
	"net"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/textfile"
	"github.com/holdline/holdline/transport/tlsfiles"
)

func dnDiscoverCommand() *cli.Command {
	return &cli.Command{
		Name:      "discover",
		Usage:     "export the phones and queues of an Asterisk server as CSV",
		ArgsUsage: "[FILE]",
		Description: "Logs in to the Manager Interface itself, and needs no cluster. A numeric extension with a hint is a station,\n" +
			"and its endpoints are aliases. An endpoint with a numeric name is a station too. A queue is an ACD device.\n" +
			"If tenants have the same extensions, select one tenant's contexts with --context.\n" +
			"Review the file, because a trunk may have a numeric name, and then run linkctl dn import.\n\n" +
			examples("linkctl dn discover --switch pbx --ami 10.0.0.5:5038 --user holdline --password-file asterisk.password dns.csv"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "name of the switch, for the first column"},
			&cli.StringFlag{Name: "ami", Usage: "`ADDRESS` of the Manager Interface"},
			&cli.StringFlag{Name: "user", Usage: "AMI user, as named in manager.conf"},
			&cli.StringFlag{Name: "password-file", Usage: "`FILE` with the user's secret"},
			&cli.StringSliceFlag{Name: "context", Usage: "only the tenant whose hints are in these dialplan `CONTEXTS`, separated by commas"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "ami-tls", Usage: "connect with TLS"},
			&cli.StringFlag{Name: "ami-ca-file", Usage: "`FILE` with the CA certificates for --ami-tls, instead of the system's"},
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
		return fmt.Errorf("list the phones and queues of Asterisk at %s: %w", c.String("ami"), err)
	}
	if rows, err = rows.OfTenant(c.StringSlice("context")); err != nil {
		return usagef("%v", err)
	}
	table := deviceTable(c.String("switch"), rows.Devices())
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

// asteriskLists connects to the Asterisk that the flags name, and reads its lists.
func (c *cmd) asteriskLists(ctx context.Context) (rows inventory.Lists, err error) {
	o := ami.Options{User: c.String("user")}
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
	return inventory.Read(ctx, conn, o)
}

// deviceTable makes the CSV table of a switch's devices.
func deviceTable(sw string, devices []inventory.Device) [][]string {
	table := [][]string{columns[:4]}
	for _, d := range devices {
		table = append(table, []string{
			writeCell("switch", []string{sw}, false), writeCell("id", []string{d.Number}, false), d.Kind, writeCell("aliases", d.Aliases, false),
		})
	}
	return table
}
