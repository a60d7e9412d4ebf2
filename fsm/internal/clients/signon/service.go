package signon

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Reconfigured restarts a DN's sign-ons after its service_from or owner clients have changed.
func (t *SignOns) Reconfigured(was, d *fsmpb.Device) *fsmpb.Device {
	if was.ServiceFrom != d.ServiceFrom || !slices.Equal(was.OwnerClients, d.OwnerClients) {
		t.EndAll(d)
		if was.ServiceFrom != d.ServiceFrom {
			if callmodel.SelfReporting(d) {
				t.devices.SetAgents(d, nil)
			}
			d = t.devices.Edit(t.Devices.At(state.DeviceKey(d.Switch, d.Id)), func(d *fsmpb.Device) { d.SignedOnAt, d.Service = "", fsmpb.ServiceState_SERVICE_UNKNOWN })
		}
		for _, m := range slices.Collect(t.MonitorsOn(d.Switch, d.Id)) {
			if !m.Pending {
				t.MonitorStarted(m)
			}
		}
	}
	t.UpdateService(d.Switch, d.Id)
	return t.Devices.At(state.DeviceKey(d.Switch, d.Id))
}

// UpdateService derives a DN's site and service state from its sign-ons, and emits the change.
func (t *SignOns) UpdateService(sw, id string) {
	d, ok := t.DeviceByID(sw, id)
	if !ok || t.Level < state.LevelSites || d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH {
		return
	}
	site, service := t.owner(d)
	if d.SignedOnAt == site && d.Service == service {
		return
	}
	ch := &fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: id, Site: cmp.Or(site, d.SignedOnAt)}
	if service == fsmpb.ServiceState_IN_SERVICE {
		ch.Type = fsmpb.EventType_BACK_IN_SERVICE
		if d.Service == service {
			ch.Left = d.SignedOnAt
		}
	} else if d.Service == fsmpb.ServiceState_IN_SERVICE {
		ch.Site = d.SignedOnAt // the site whose clients believe it in service
	}
	unknown := d.Service == fsmpb.ServiceState_SERVICE_UNKNOWN && d.Monitors == 0 // no client knew an earlier state
	same := d.Service == service && ch.Left == ""                                 // out of service before and after
	t.devices.Edit(d, func(d *fsmpb.Device) { d.SignedOnAt, d.Service = site, service })
	if !same && !unknown {
		t.devices.EmitDeviceRecord(&fsmpb.Record{Switch: sw, Kind: &fsmpb.Record_Feature{Feature: ch}})
	}
	if d.Service == fsmpb.ServiceState_SERVICE_OUT && service == fsmpb.ServiceState_IN_SERVICE && len(d.Calls) > 0 {
		t.devices.NoteReturn(sw, id)
	}
}
