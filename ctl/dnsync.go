package ctl

import (
	"context"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
)

func dnSyncCommand() *cli.Command {
	return &cli.Command{
		Name:  "sync",
		Usage: "add the new phones, queues and aliases of an Asterisk or a FreeSWITCH",
		Description: "It also changes existing DNs: a user's further device becomes an alias, unless you specify --only-new.\n" +
			"It deletes nothing, so it can run from a timer. A device that may be a trunk or another tenant's is\n" +
			"skipped with a warning, which does not change the exit status. So is a DN's new display name.\n\n" +
			examples("linkctl dn sync --dry-run", "linkctl dn sync --switch pbx", "linkctl dn sync --only-new"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "name of the switch (default: the cluster's only one)"},
			&cli.BoolFlag{Name: "only-new", Usage: "only add new DNs, and change no existing one"},
			dryRunFlag(),
		},
		Action: do(dnSync),
	}
}

func dnSync(ctx context.Context, c *cmd) error {
	q := &apipb.DiscoverRequest{Read: c.read(), Switch: c.String("switch"), OnlyNew: true, WithoutNewAliases: c.Bool("only-new")}
	r, err := c.api.Discover(ctx, q)
	if err != nil {
		return err
	}
	var rows []dnfile.Row
	for i, d := range r.Devices {
		rows = append(rows, dnfile.Row{Line: i + 1, Device: &apipb.DeviceInfo{Switch: r.Switch, Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, DisplayName: d.DisplayName, Provisioned: true}})
	}
	extended, err := c.withNewAliases(ctx, r)
	if err != nil {
		return err
	}
	for _, d := range extended {
		rows = append(rows, dnfile.Row{Line: len(rows) + 1, Device: d})
	}
	return c.storeDNs(ctx, r.Switch, rows, "no DN was added", each(r.Warnings, func(text string) string { return "linkctl: warning: " + text })...)
}

// withNewAliases returns the existing DNs that gain an alias, with all their settings.
func (c *cmd) withNewAliases(ctx context.Context, r *apipb.DiscoverResponse) ([]*apipb.DeviceInfo, error) {
	if len(r.NewAliases) == 0 {
		return nil, nil
	}
	existing, err := c.configured(ctx, r.Switch, nil)
	if err != nil {
		return nil, err
	}
	found := each(r.NewAliases, func(d *apipb.DiscoveredDevice) inventory.Device {
		return inventory.Device{Number: d.Id, Aliases: d.Aliases}
	})
	return mergeDevices(r.Switch, found, slices.Collect(maps.Values(existing))), nil
}
