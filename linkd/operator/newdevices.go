package operator

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
)

// newDevices keeps the devices that can be added without a review, and without a change to any DN. One that
// would be refused becomes a warning, so that it does not block the others.
func newDevices(v *fsm.State, sw string, found driver.Inventory) driver.Inventory {
	kept := driver.Inventory{Warnings: found.Warnings}
	added := make(map[string]bool)
	isTaken := func(name string) bool {
		d, _ := v.Device(sw, name)
		return d.GetProvisioned() || added[name]
	}
	for _, d := range found.Devices {
		names := append([]string{d.Number}, d.Aliases...)
		doubt, isDoubtful := found.Doubts[d.Number]
		if slices.ContainsFunc(names, isTaken) || isDoubtful && doubt == "" {
			continue
		}
		if isDoubtful {
			kept.Warnings = append(kept.Warnings, fmt.Sprintf("skipped %q: %s; linkctl dn add adds it", d.Number, doubt))
			continue
		}
		if checkNewDevice(v, sw, d) != nil {
			d.DisplayName = ""
		}
		if err := checkNewDevice(v, sw, d); err != nil {
			kept.Warnings = append(kept.Warnings, fmt.Sprintf("skipped %q: %v", d.Number, err))
			continue
		}
		kept.Devices = append(kept.Devices, d)
		for _, name := range names {
			added[name] = true
		}
	}
	return kept
}

// checkNewDevice fails if an import of a device would be refused, or cause a warning.
func checkNewDevice(v *fsm.State, sw string, found inventory.Device) error {
	d, err := setup(&apipb.DeviceInfo{Id: found.Number, Kind: found.Kind, Aliases: found.Aliases, DisplayName: found.DisplayName})
	if err != nil {
		return err
	}
	warnings, err := provision.CheckDevice(d)
	if err != nil {
		return err
	}
	if len(warnings) > 0 {
		return errors.New(warnings[0])
	}
	if err := fsm.CheckDevices(v, &fsmpb.PutDevices{Switch: sw, Devices: []*fsmpb.DeviceSetup{d}}); err != nil {
		return stored.Refusal(err)
	}
	return nil
}
