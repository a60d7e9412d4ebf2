package ctl

import (
	"slices"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
)

// deviceTable makes the CSV table of a switch's discovered devices. An import replaces a DN's whole
// configuration, so the table has every setting of those that exist.
func deviceTable(sw string, devices []inventory.Device, existing ...*apipb.DeviceInfo) [][]string {
	rows := mergeDevices(sw, devices, existing)
	written := []string{"switch", "id", "kind", "aliases"}
	for _, column := range dnfile.Columns() {
		isSet := func(d *apipb.DeviceInfo) bool {
			return dnfile.Cell(d, column) != "" && dnfile.Cell(d, column) != dnfile.DefaultCell(column)
		}
		if !slices.Contains(written, column) && slices.ContainsFunc(rows, isSet) {
			written = append(written, column)
		}
	}
	table := [][]string{written}
	for _, d := range rows {
		table = append(table, dnfile.ExportRow(d, written, false))
	}
	return table
}

// mergeDevices returns a row for each discovered device. That of an existing DN, which it may name by an
// alias, only gains new aliases and a missing display name.
func mergeDevices(sw string, devices []inventory.Device, existing []*apipb.DeviceInfo) (rows []*apipb.DeviceInfo) {
	byName := make(map[string]*apipb.DeviceInfo)
	for _, d := range existing {
		if !d.Provisioned {
			continue
		}
		byName[d.Id] = d
		for _, alias := range d.Aliases {
			byName[alias] = d
		}
	}
	isListed := make(map[string]bool)
	for _, found := range devices {
		d := byName[found.Number]
		if d == nil {
			d = &apipb.DeviceInfo{Switch: sw, Id: found.Number, Kind: found.Kind}
		}
		d.DisplayName = or(d.DisplayName, found.DisplayName)
		for _, alias := range found.Aliases {
			if byName[alias] == nil {
				d.Aliases = append(d.Aliases, alias)
			}
		}
		if !isListed[d.Id] {
			rows = append(rows, d)
		}
		isListed[d.Id] = true
	}
	return rows
}
