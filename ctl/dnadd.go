package ctl

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

var dnRange = regexp.MustCompile(`^([0-9]+)-([0-9]+)$`)

func dnAddCommand() *cli.Command {
	return &cli.Command{
		Name:      "add",
		Usage:     "add DNs",
		ArgsUsage: "DN... [SETTING=VALUE...]",
		Description: "A DN may be a range, such as 2000-2019. The settings are those of dn set, and apply to each DN.\n" +
			"Nothing changes if one of the DNs exists with other settings.\n\n" +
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
		r.device.Switch = sw
		if old := existing[r.device.Id]; old.GetProvisioned() && len(changes(old, r.device)) > 0 {
			return fmt.Errorf("nothing was changed, because DN %s exists with other settings: use linkctl dn set", old.Id)
		}
	}
	return c.storeDNs(ctx, "arguments", rows, "no DN was added")
}

// parseNewDNs reads the arguments of dn add. A row's line is the number of its argument.
func parseNewDNs(args []string) (rows []row, err error) {
	settings := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return !strings.Contains(arg, "=") })
	seen := make(map[string]bool)
	for i, arg := range args {
		if strings.Contains(arg, "=") {
			continue
		}
		if i > 0 && strings.Contains(args[i-1], "=") {
			return nil, usagef("%q follows a setting: name the DNs first, and quote a setting that has spaces", arg)
		}
		if slices.Contains(keywords["kind"], arg) {
			return nil, usagef("%s is a kind of DN: write kind=%[1]s", arg)
		}
		ids, err := expandDNs(arg)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			if !seen[id] {
				rows = append(rows, row{i + 1, &apipb.DeviceInfo{Id: id, Provisioned: true}})
			}
			seen[id] = true
		}
	}
	if len(rows) == 0 {
		return nil, usagef("name a DN to add, as in linkctl dn add 2001")
	}
	for _, r := range rows {
		if err := applySettings(r.device, settings); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// expandDNs returns the DNs of a list of numbers and ranges.
func expandDNs(text string) (ids []string, err error) {
	for item := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		if err := checkNoIPAddress(item); err != nil {
			return nil, err
		}
		if strings.Trim(item, "-") != item {
			return nil, usagef("%s is not a range: write it without spaces, such as 2000-2019", item)
		}
		ends := dnRange.FindStringSubmatch(item)
		if ends == nil {
			ids = append(ids, item)
			continue
		}
		first, _ := strconv.ParseUint(ends[1], 10, 64) // on overflow it exceeds last
		last, err := strconv.ParseUint(ends[2], 10, 63)
		if err != nil || len(ends[1]) != len(ends[2]) || first > last {
			return nil, usagef("%s is not a range: write two ascending numbers of equal length, such as 2000-2019", item)
		}
		if last-first >= fewRows {
			return nil, usagef("%s has more than %d DNs: use linkctl dn import", item, fewRows)
		}
		for n := first; n <= last; n++ {
			ids = append(ids, fmt.Sprintf("%0*d", len(ends[1]), n))
		}
	}
	return ids, nil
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
