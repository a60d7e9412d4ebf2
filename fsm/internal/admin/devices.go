package admin

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

const maxDisplayName = 255 // bytes

// CheckDevices validates a command, and returns the devices to store.
func CheckDevices(s *state.Data, c *fsmpb.PutDevices) (put []*fsmpb.DeviceSetup, r state.Result) {
	if _, ok := s.Switches.Get(c.Switch); !ok {
		return nil, state.Refuse("operation", "objectNotKnown", "devices: no switch %.40q; add it first", c.Switch)
	}
	batch := make(map[string]bool, len(c.Devices))
	for _, in := range c.Devices {
		if !state.ValidName(in.GetId()) {
			return nil, state.BadName("device", in.GetId())
		}
		if s.Level >= state.LevelDisplayNames && len(in.DisplayName) > maxDisplayName {
			return nil, state.Refuse("operation", "invalidParameterValue", "the display_name of device %s has %d bytes: shorten it to %d", in.Id, len(in.DisplayName), maxDisplayName)
		}
		if batch[in.Id] {
			return nil, state.Refuse("operation", "invalidParameterValue", "device %s is given twice", in.Id)
		}
		if d, ok := s.DeviceByID(c.Switch, in.Id); ok && d.Provisioned && c.Seed {
			continue
		}
		batch[in.Id] = true
		put = append(put, in)
	}
	return put, checkAliases(s, c.Switch, put, batch)
}

// putDevices provisions devices, all of them or none.
func (t *Provisioning) putDevices(c *fsmpb.PutDevices) state.Result {
	put, r := CheckDevices(t.Data, c)
	if r.Err != nil {
		return r
	}
	renamed := make(renamedQueues)
	for _, in := range put {
		d, ok := t.DeviceByID(c.Switch, in.Id)
		if !ok {
			d = &fsmpb.Device{Switch: c.Switch, Id: in.Id}
		}
		renamed.note(d, in)
		t.setUpDevice(d, true, in)
	}
	t.resyncAgentsOf(c.Switch, renamed)
	return state.Result{}
}

// checkAliases refuses a name that would lead to two devices of the switch. A
// device of the batch gives up the aliases that it has now.
func checkAliases(s *state.Data, sw string, put []*fsmpb.DeviceSetup, batch map[string]bool) state.Result {
	taken := func(name, by, other string) state.Result {
		return state.Refuse("operation", "invalidParameterValue", "device %s of switch %s: the name %.40q already leads to device %s; take it from there first", by, sw, name, other)
	}
	owner := make(map[string]string)
	for _, in := range put {
		if to, ok := s.Aliases.Get(state.DeviceKey(sw, in.Id)); ok && !batch[to] {
			return taken(in.Id, in.Id, to)
		}
		for _, a := range in.Aliases {
			if !state.ValidName(a) {
				return state.BadName("alias", a)
			}
			if to, ok := s.Aliases.Get(state.DeviceKey(sw, a)); ok && to != in.Id && !batch[to] {
				return taken(a, in.Id, to)
			}
			if _, ok := s.DeviceByID(sw, a); ok || batch[a] {
				return taken(a, in.Id, a)
			}
			if to, ok := owner[a]; ok {
				return taken(a, in.Id, to)
			}
			owner[a] = in.Id
		}
	}
	return state.Result{}
}

// deleteDevices removes devices from the configuration. One that is still watched or in a call stays
// until that ends.
func (t *Provisioning) deleteDevices(c *fsmpb.DeleteDevices) state.Result {
	renamed := make(renamedQueues)
	for _, id := range c.Devices {
		if d, ok := t.DeviceByID(c.Switch, id); ok && d.Provisioned {
			renamed.note(d, nil)
			t.devices.Reap(t.setUpDevice(d, false, new(fsmpb.DeviceSetup)))
		}
	}
	t.resyncAgentsOf(c.Switch, renamed)
	return state.Result{}
}

// SetupOf returns the configured part of a device.
func SetupOf(d *fsmpb.Device) *fsmpb.DeviceSetup {
	return &fsmpb.DeviceSetup{
		Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, ServiceFrom: d.ServiceFrom, OwnerClients: d.OwnerClients, Site: d.Site,
		DefaultRoute: d.DefaultRoute, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName,
		WrapUpMs: d.WrapUpMs,
	}
}

// setUpDevice stores a device with a new configuration.
func (t *Provisioning) setUpDevice(d *fsmpb.Device, provisioned bool, as *fsmpb.DeviceSetup) *fsmpb.Device {
	was := d
	d = t.devices.Edit(d, func(d *fsmpb.Device) {
		d.Provisioned, d.Kind, d.ServiceFrom, d.Site, d.DefaultRoute = provisioned, as.Kind, as.ServiceFrom, as.Site, as.DefaultRoute
		d.Aliases, d.OwnerClients = slices.Clone(as.Aliases), slices.Clone(as.OwnerClients)
		if t.Level >= state.LevelSites {
			d.FurtherRoutes, d.DialledAs = slices.Clone(as.FurtherRoutes), slices.Clone(as.DialledAs)
		}
		if t.Level >= state.LevelDisplayNames {
			d.DisplayName = as.DisplayName
		}
		if t.Level >= state.LevelQueueWrapUp {
			d.WrapUpMs = as.WrapUpMs
		}
	})
	if t.Level >= state.LevelSites {
		return t.signOns.Reconfigured(was, d)
	}
	return d
}
