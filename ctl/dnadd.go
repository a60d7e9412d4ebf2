package ctl

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/api"
)

func dnAddCommand() *cli.Command {
	return &cli.Command{
		Name:      "add",
		Usage:     "add DNs",
		ArgsUsage: "DN... [SETTING=VALUE...]",
		Description: "A DN may be a range, such as 2000-2019 or +49301000-+49301009. The settings are those of dn set, and\n" +
			"apply to each DN. Nothing changes if one of the DNs exists with other settings.\n\n" +
			examples("linkctl dn add 2001 'display_name=Ada Lovelace'", "linkctl dn add --switch pbx1 7000-7003 kind=acd"),
		Flags:  []cli.Flag{&cli.StringFlag{Name: "switch", Usage: "the DNs' switch; optional if the cluster has one"}, dryRunFlag()},
		Action: do(dnAdd),
	}
}

func dnAdd(ctx context.Context, c *cmd) error {
	rows, err := parseNewDNs(c.Args().Slice())
	if err != nil {
		return err
	}
	sw, err := c.theSwitch(ctx)
	if err != nil {
		return err
	}
	existing, err := c.configured(ctx, sw, rows)
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		return err
	}
	for _, r := range rows {
		r.Device.Switch = sw
		if old := existing[r.Device.Id]; old.GetProvisioned() && len(changes(old, r.Device)) > 0 {
			return fmt.Errorf("nothing was changed, because DN %s exists with other settings: use linkctl dn set", old.Id)
		}
	}
	return c.storeDNs(ctx, "arguments", rows, "no DN was added")
}

// parseNewDNs reads the arguments of dn add. A row's line is the number of its argument.
func parseNewDNs(args []string) (rows []dnfile.Row, err error) {
	settings := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return !strings.Contains(arg, "=") })
	var ranges []dnRange
	for i, arg := range args {
		if strings.Contains(arg, "=") {
			continue
		}
		if i > 0 && strings.Contains(args[i-1], "=") {
			return nil, usagef("%q follows a setting: name the DNs first, and quote a setting that has spaces", arg)
		}
		if slices.Contains(dnfile.Kinds(), arg) {
			return nil, usagef("%s is a kind of DN: write kind=%[1]s", arg)
		}
		for item := range strings.FieldsSeq(strings.ReplaceAll(arg, ",", " ")) {
			r, err := parseRange(item, i+1)
			if err != nil {
				return nil, err
			}
			ranges = append(ranges, r)
		}
	}
	rows, err = expandRanges(ranges)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, usagef("name a DN to add, as in linkctl dn add 2001")
	}
	for _, r := range rows {
		if err := applySettings(r.Device, settings); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// checkNoIPAddress rejects an IP address in the place of a DN, because --dns looks like a name server's flag.
func checkNoIPAddress(dns ...string) error {
	for _, dn := range dns {
		_, notAddress := netip.ParseAddr(strings.Trim(dn, "[]"))
		_, notEndpoint := netip.ParseAddrPort(dn)
		_, notPrefix := netip.ParsePrefix(dn)
		if notAddress == nil || notEndpoint == nil || notPrefix == nil {
			return usagef("%s is an IP address, but DNs are directory numbers, such as 1000-1099", dn)
		}
	}
	return nil
}
