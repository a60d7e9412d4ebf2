package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Devices changes the devices: their agents and features, and whether they need a monitor.
type Devices struct {
	*state.Txn
	table       state.Writer[string, *fsmpb.Device]
	switchTable state.Writer[string, *fsmpb.Switch]
	calls       *Calls
	notify      *Observers
}

func (t *Devices) Put(d *fsmpb.Device) {
	d.Version = t.Index
	t.table.Put(d)
}

func (t *Devices) Edit(d *fsmpb.Device, change func(*fsmpb.Device)) *fsmpb.Device {
	d = state.CopyDevice(d)
	change(d)
	t.Put(d)
	return d
}

// Watch counts one more client monitor on a device. It creates an unknown device, and retries one
// that the switch refused.
func (t *Devices) Watch(sw, id string, kind fsmpb.DeviceKind) *fsmpb.Device {
	d, ok := t.DeviceByID(sw, id)
	if !ok {
		d = &fsmpb.Device{Switch: sw, Id: id, Kind: kind, Calls: t.CallsWith(sw, id)}
	}
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(sw, id))
	return t.Edit(d, func(d *fsmpb.Device) {
		if j, ok := t.Journals.Get(sw); ok && !d.Provisioned && d.Monitors == 0 && d.MonitoredEpoch == 0 {
			d.JournalStart = j.Events.Last + 1
		}
		d.Monitors, d.ReleaseMs = d.Monitors+1, 0
		t.RetryMonitor(d)
	})
}

// RetryMonitor lifts a refusal in d, which the caller owns. RefusedEpoch stays until the monitor
// runs, because the time without it is a gap.
func (t *Devices) RetryMonitor(d *fsmpb.Device) {
	if d.Refused = false; t.Level < state.LevelContinuity {
		d.RefusedEpoch = 0
	}
}

// ImportFeatures silently gives a device the agents and features that it had in an island. An unknown
// device is kept until its clients have had time to return.
func (t *Devices) ImportFeatures(from *fsmpb.Device) {
	d, ok := t.DeviceByID(from.Switch, from.Id)
	if !ok {
		d = &fsmpb.Device{Switch: from.Switch, Id: from.Id, Kind: from.Kind, Calls: t.CallsWith(from.Switch, from.Id)}
		t.SetDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(d.Switch, d.Id), t.TimeMS+t.Settings.TombstoneMs)
	}
	t.Edit(d, func(d *fsmpb.Device) { d.Agents, d.Dnd, d.Forwarding = from.Agents, from.Dnd, from.Forwarding })
}

// Unwatch counts one client monitor less. The monitor at the switch outlives the last one by the
// release time.
func (t *Devices) Unwatch(sw, id string) {
	d, ok := t.DeviceByID(sw, id)
	if !ok || d.Monitors == 0 {
		return
	}
	t.Edit(d, func(d *fsmpb.Device) {
		if d.Monitors--; d.Monitors == 0 && t.Reported(d) {
			d.ReleaseMs = t.TimeMS + t.Settings.MonitorReleaseMs
			t.SetDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(sw, id), d.ReleaseMs)
		}
	})
	t.CleanUp(sw, id)
}

// Release ends a device's release time, after which it is listed as Unwatched until the link stops
// its monitor. A switch's name as the key releases all its devices.
func (t *Devices) Release(key string) {
	if s, ok := t.Switches.Get(key); ok {
		t.releaseAll(s)
	} else if d, ok := t.Devices.Get(key); ok {
		t.Edit(d, func(d *fsmpb.Device) { d.ReleaseMs = 0 })
		t.CleanUp(d.Switch, d.Id)
	}
}

// WatchAll watches all provisioned devices of a switch, and reports whether they already were.
func (t *Devices) WatchAll(sw string) bool {
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, sw)
	s, ok := t.Switches.Get(sw)
	if ok && !s.Watched {
		t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Watched = true })
	}
	return s.GetWatched()
}

// releaseAll undoes WatchAll. Calls that no longer have a watched party expire in batches.
func (t *Devices) releaseAll(s *fsmpb.Switch) {
	t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Watched = false })
	for _, c := range state.OfSwitch(t.Calls.Values(), s.Name) {
		if !t.calls.HasWatchedParty(c) {
			t.calls.ExpireIn(c.Id, 0)
		}
	}
}

// MarkForResync makes a device wait for a new snapshot.
func MarkForResync(d *fsmpb.Device) { d.VerifiedEpoch, d.Tries, d.Resync = 0, 0, d.Resync+1 }

// CleanUp ends the calls of a device that is no longer watched, and removes the device if nothing
// needs it.
func (t *Devices) CleanUp(sw, id string) {
	t.EndUnwatchedCalls(sw, id)
	if d, ok := t.DeviceByID(sw, id); ok {
		t.Reap(d)
	}
}

// SetService changes the service state of a device, which the caller owns, without an event from the
// switch.
func (t *Devices) SetService(d *fsmpb.Device, in bool) {
	typ, to := fsmpb.EventType_OUT_OF_SERVICE, fsmpb.ServiceState_SERVICE_OUT
	if in {
		typ, to = fsmpb.EventType_BACK_IN_SERVICE, fsmpb.ServiceState_IN_SERVICE
	}
	var changed bool
	if d.Service, changed = serviceOf(d, to); changed {
		t.EmitFeature(d.Switch, &fsmpb.FeatureChange{Type: typ, Device: d.Id, Reconstructed: true})
	}
}

// Reap removes a device that is not provisioned and has no monitor and no call.
func (t *Devices) Reap(d *fsmpb.Device) {
	if !d.Provisioned && d.Monitors == 0 && !t.Reported(d) && len(d.Calls) == 0 {
		t.Delete(d)
		t.notify.Journals.DeviceRemoved(d)
	}
}

// Delete removes a device.
func (t *Devices) Delete(d *fsmpb.Device) {
	key := state.DeviceKey(d.Switch, d.Id)
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, key)
	t.table.Delete(key)
}

// EditEach changes the devices of a switch that want selects.
func (t *Devices) EditEach(sw string, want func(*fsmpb.Device) bool, change func(*fsmpb.Device)) {
	for _, d := range slices.Collect(t.DevicesOf(sw)) {
		if want(d) {
			t.Edit(d, change)
		}
	}
}

// EmitDeviceRecord emits an agent, feature or private event. Relayed streams skip it if they get
// the switch's own message instead.
func (t *Devices) EmitDeviceRecord(r *fsmpb.Record) {
	r.ModelOnly = t.notify.Streams.Relaying()
	t.Emit(r)
}
