package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func dnSetCommand() *cli.Command {
	return &cli.Command{
		Name:      "set",
		Usage:     "change settings of one DN",
		ArgsUsage: "DN SETTING=VALUE...",
		Description: "The settings are the columns of import: " + strings.Join(dnfile.Columns()[2:], ", ") + ".\n" +
			"Other settings are left unchanged. An empty value clears a setting. Separate multiple values with |.\n\n" +
			examples("linkctl dn set 2001 service_from=register", "linkctl dn set --switch pbx1 9000 'further_routes=2001|2002'"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "the switch that the DN belongs to"},
			dryRunFlag(),
		},
		Action: do(dnSet),
	}
}

func dnSet(ctx context.Context, c *cmd) error {
	id, settings := c.Args().First(), c.Args().Tail()
	if len(settings) == 0 {
		return usagef("specify a setting to change, such as service_from=register")
	}
	r, err := c.api.Devices(ctx, &apipb.DevicesRequest{Read: c.read(), Switch: c.String("switch"), Id: id})
	switch {
	case err != nil:
		return err
	case len(r.Devices) == 0:
		return statusError{exitFailed, "unknown device " + id}
	case len(r.Devices) > 1:
		return usagef("--switch is required: %d switches have a device %s", len(r.Devices), id)
	}
	d := r.Devices[0] // the node ignores the fields that are not configuration
	d.Provisioned = true
	if err := applySettings(d, settings); err != nil {
		return err
	}
	return c.storeDNs(ctx, id, []dnfile.Row{{Line: 1, Device: d}}, "the device was not changed")
}

// applySettings changes a device by arguments of the form SETTING=VALUE.
func applySettings(d *apipb.DeviceInfo, settings []string) error {
	for _, s := range settings {
		name, value, ok := strings.Cut(s, "=")
		if !ok || !slices.Contains(dnfile.Columns()[2:], name) {
			return usagef("%s: write SETTING=VALUE, where SETTING is one of %s", s, strings.Join(dnfile.Columns()[2:], ", "))
		}
		if err := dnfile.SetCell(d, name, value); err != nil {
			return usageError{err.Error()}
		}
	}
	return nil
}

// storeDNs imports rows from the command line, and prints the result. source stands for the file's name.
func (c *cmd) storeDNs(ctx context.Context, source string, rows []dnfile.Row, refusal string, warnings ...string) error {
	v := newImportView(c, source, len(rows))
	v.Warnings = append(v.Warnings, warnings...)
	if err := c.importRows(ctx, v, rows); err != nil {
		return fmt.Errorf("store %s: %w", english.Plural(len(rows), "DN"), err)
	}
	c.warn(v.Warnings)
	if err := c.out.show(v); err != nil {
		return err
	}
	if v.Refused > 0 {
		return statusError{exitFailed, refusal}
	}
	return nil
}
