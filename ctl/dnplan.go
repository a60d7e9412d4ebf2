package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/textfile"
)

// fewRows is the size of an import that costs little to parse and send before it is refused.
const fewRows = 10_000

// checkRoom fails if the cluster cannot hold the DNs of a file. It reads their IDs alone, at a
// small fraction of the cost of whole rows, and sums them over the switches, which are imported
// one by one.
func (c *cmd) checkRoom(ctx context.Context, file string, text []byte, o csvOptions) error {
	planned, rows, size := planDNs(file, text, o)
	if rows > api.MaxDevices {
		return fmt.Errorf("%s has more than %d DNs, which is the limit of a cluster", file, api.MaxDevices)
	}
	if size > textfile.MaxBytes {
		return fmt.Errorf("the DNs of %s would take more than %d MiB in the cluster's export, which is the limit: import fewer DNs or aliases", file, textfile.MaxBytes>>20)
	}
	if rows <= fewRows && len(planned) < 2 {
		return nil
	}
	for _, p := range planned {
		if p.Switch == "" {
			p.Switch, _ = c.theSwitch(ctx) // readRows reports a failure with the row's line
		}
	}
	// A node of an older release ignores the plan, or does not find the empty switch.
	_, err := c.api.PutDevices(ctx, &apipb.PutDevicesRequest{DryRun: true, Planned: planned})
	if errors.Is(err, api.ErrNotFound) {
		return nil
	}
	return err
}

// planDNs lists a file's IDs by switch, and counts them up to one more than the limit. It leaves
// errors to readDNs. size is a lower bound of their bytes in an export: a DN with aliases needs a
// block of its own.
func planDNs(file string, text []byte, o csvOptions) (planned []*apipb.PlannedDevices, rows, size int) {
	d := newDNReader(file, text, o)
	if len(d.errs) > 0 {
		return nil, 0, 0
	}
	d.csv.ReuseRecord = true
	value := func(cells []string, column string) string {
		if i := slices.Index(d.order, column); i >= 0 && i < len(cells) {
			if values, _ := readCell(column, cells[i]); len(values) > 0 {
				return strings.Clone(values[0]) // the cell shares memory with its whole row
			}
		}
		return ""
	}
	bySwitch := make(map[string]*apipb.PlannedDevices)
	for rows <= api.MaxDevices {
		rec, err := d.next()
		if err != nil {
			break
		}
		cells := d.cellsOf(rec)
		id, sw := value(cells, "id"), or(value(cells, "switch"), o.sw)
		if id == "" {
			continue
		}
		p := bySwitch[sw]
		if p == nil {
			p = &apipb.PlannedDevices{Switch: sw}
			bySwitch[sw], planned = p, append(planned, p)
		}
		p.Ids = append(p.Ids, id)
		rows++
		if i := slices.Index(d.order, "aliases"); i >= 0 && i < len(cells) && strings.TrimSpace(cells[i]) != "" {
			aliases, _ := readCell("aliases", cells[i])
			size += len("  dn \"\" {\n    aliases = [\"\"]\n  }\n") + len(id) + len(strings.Join(aliases, `", "`))
		}
	}
	return planned, rows, size
}
