package operator

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
)

// newAliases returns the existing stations that have further endpoints, with those that can become their aliases
// without a review. It warns of the others.
func newAliases(v *fsm.State, sw string, found driver.Inventory) (stations []*apipb.DiscoveredDevice, warnings []string) {
	isTaken := func(name string) bool {
		d, _ := v.Device(sw, name)
		return d.GetProvisioned()
	}
	for _, d := range found.Devices {
		station, _ := v.Device(sw, d.Number)
		lacking := slices.DeleteFunc(slices.Clone(d.Aliases), isTaken)
		if !station.GetProvisioned() || station.Kind != fsmpb.DeviceKind_STATION || len(lacking) == 0 {
			continue
		}
		reason, isDoubtful := found.Doubts[d.Number]
		err := checkNewDevice(v, sw, inventory.Device{Number: station.Id, Aliases: slices.Concat(station.Aliases, lacking)})
		if err != nil {
			reason = err.Error()
		}
		if reason != "" {
			warnings = append(warnings, fmt.Sprintf("skipped the aliases %q of DN %s: %s", lacking, station.Id, reason))
		} else if !isDoubtful {
			stations = append(stations, &apipb.DiscoveredDevice{Id: station.Id, Aliases: validTexts(lacking...)})
		}
	}
	return stations, warnings
}
