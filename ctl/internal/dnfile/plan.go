package dnfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Plan lists a file's IDs by switch, and counts them up to one more than the limit. It leaves
// errors to Read. size is a lower bound of their bytes in an export: a DN with aliases needs a
// block of its own.
func Plan(file string, text []byte, o Options) (planned []*apipb.PlannedDevices, rows, size int) {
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
		id, sw := value(cells, "id"), cmp.Or(value(cells, "switch"), o.Switch)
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
