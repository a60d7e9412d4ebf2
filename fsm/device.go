package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// devices are the switches' devices, and which of them the switch reports on.
type devices struct {
	*txn
	*table[string, *Device]
}

// find finds a device by its ID.
func (t devices) find(sw, id string) (*Device, bool) { return t.get(deviceKey(sw, id)) }

func (t devices) put(d *Device) {
	d.Version = t.index
	t.table.put(d)
}

func (t devices) edit(d *Device, change func(*Device)) *Device {
	d = copyDevice(d)
	change(d)
	t.put(d)
	return d
}

// deviceChanged lists a device under its aliases, and where there is something to do for it.
func (s *data) deviceChanged(old, d *Device) {
	for _, a := range old.GetAliases() {
		if k := deviceKey(old.Switch, a); s.aliases.at(k) == old.Id {
			s.aliases.delete(k)
		}
	}
	for _, a := range d.GetAliases() {
		s.aliases.put(deviceKey(d.Switch, a), d.Id)
	}
	if !slices.Equal(old.GetAgents(), d.GetAgents()) {
		s.agentsChanged(old, d)
	}
	s.ownerChanged(old, d)
	is := cmp.Or(d, old)
	s.move(is.Switch, is.Id, placesOf(old, s.Wanted(old)), placesOf(d, s.Wanted(d)))
}

// agentsChanged lists a device under the agents who are signed on there.
func (s *data) agentsChanged(old, d *Device) {
	for _, a := range old.GetAgents() {
		if a.LoggedOn {
			s.signedOn.delete(deviceKey(old.Switch, a.AgentId) + sep + old.Id)
		}
	}
	for _, a := range d.GetAgents() {
		if a.LoggedOn {
			s.signedOn.put(deviceKey(d.Switch, a.AgentId)+sep+d.Id, d.Id)
		}
	}
}

// Wanted tells whether clients want a device watched: it, or all that its switch has.
func (s *data) Wanted(d *Device) bool {
	return d.GetMonitors() > 0 || d.GetProvisioned() && s.switches.at(d.Switch).GetWatched()
}

// epochOf is a switch's present epoch; 0 if it has none.
func (s *data) epochOf(sw string) uint64 { return s.switches.at(sw).GetEpoch() }

// reported tells whether the switch sends us the device's events.
func (s *data) reported(d *Device) bool {
	return d.MonitoredEpoch != 0 && d.MonitoredEpoch == MonitorEpoch(s.switches.at(d.Switch))
}

// verified tells whether a snapshot settled the device in this epoch.
func (s *data) verified(d *Device) bool {
	return d.VerifiedEpoch != 0 && d.VerifiedEpoch == s.epochOf(d.Switch)
}

// watch counts one more client that wants a device watched. A device that isn't
// known comes with it; one that the switch refused is tried again.
func (t devices) watch(sw, id string, kind fsmpb.DeviceKind) *Device {
	d, ok := t.find(sw, id)
	if !ok {
		d = &Device{Switch: sw, Id: id, Kind: kind, Calls: t.callsWith(sw, id)}
	}
	t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, deviceKey(sw, id))
	return t.edit(d, func(d *Device) {
		d.Monitors++
		d.Refused, d.RefusedEpoch, d.ReleaseMs = false, 0, 0
	})
}

// unwatch counts one client less. The upstream monitor outlives the last one by
// the release time.
func (t devices) unwatch(sw, id string) {
	d, ok := t.find(sw, id)
	if !ok || d.Monitors == 0 {
		return
	}
	t.edit(d, func(d *Device) {
		if d.Monitors--; d.Monitors == 0 && t.reported(d) {
			d.ReleaseMs = t.timeMS + t.settings.MonitorReleaseMs
			t.setDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, deviceKey(sw, id), d.ReleaseMs)
		}
	})
	t.letGo(sw, id)
}

// release lets go of an upstream monitor whose release time is over: the
// device is then listed as unwatched until the link says that it is down. The key of
// a switch is for all of its devices.
func (t devices) release(key string) {
	if s, ok := t.switches.get(key); ok {
		t.releaseAll(s)
	} else if d, ok := t.get(key); ok {
		t.edit(d, func(d *Device) { d.ReleaseMs = 0 })
		t.letGo(d.Switch, d.Id)
	}
}

// watchAll has all provisioned devices of a switch watched, and tells whether they were.
func (t devices) watchAll(sw string) bool {
	t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, sw)
	s, ok := t.switches.get(sw)
	if ok && !s.Watched {
		t.switches.edit(s, func(s *Switch) { s.Watched = true })
	}
	return s.GetWatched()
}

// releaseAll lets go of the devices of a switch that nobody monitors by itself. Calls that
// are there no more reason to follow end soon, a few at a time.
func (t devices) releaseAll(s *Switch) {
	t.switches.edit(s, func(s *Switch) { s.Watched = false })
	for _, c := range ofSwitch(t.Calls(), s.Name) {
		if !t.calls.observed(c) {
			t.calls.dueIn(c.Id, 0)
		}
	}
}

// compareAgain has a device compared with the switch again.
func compareAgain(d *Device) { d.VerifiedEpoch, d.Tries, d.Resync = 0, 0, d.Resync+1 }

// letGo ends what only the watching of a device kept alive, if it is over.
func (t devices) letGo(sw, id string) {
	t.endUnobserved(sw, id)
	if d, ok := t.devices.find(sw, id); ok {
		t.reap(d)
	}
}

// monitored takes in what became of the link's monitor on a device.
func (t devices) monitored(l *Link, m *fsmpb.UpstreamMonitor) {
	epoch, id := t.epochOf(l.Switch), t.DeviceID(l.Switch, m.Device)
	d, known := t.find(l.Switch, id)
	switch {
	case epoch == 0 || epoch != l.Epoch || !goodName(id), !known && !m.Up:
		return
	case known:
		d = copyDevice(d)
	default: // its clients went while it was being started: known again until it is released
		d = &Device{Switch: l.Switch, Id: id, Calls: t.callsWith(l.Switch, id)}
	}
	if m.Unanswered && t.level >= levelMended {
		t.unanswered(d)
		return
	}
	if m.Up {
		if !t.relay.monitored(d, m) {
			return
		}
		d.MonitoredEpoch, d.Refused, d.RefusedEpoch = MonitorEpoch(t.switches.at(l.Switch)), false, 0
		if d.Silent > 1 {
			t.inService(d, true)
		}
		d.Silent = 0
		t.put(d)
		if t.level >= levelMended {
			t.src.keepNames(m.Calls)
			t.relay.keepNames(m.Calls)
		}
		t.monitors.answerPending(d, false)
		return
	}
	d.MonitoredEpoch, d.VerifiedEpoch, d.Compared, d.ReleaseMs = 0, 0, false, 0
	t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, deviceKey(d.Switch, d.Id))
	refused := m.Category != "" && !m.Ended
	if refused {
		d.Refused, d.RefusedEpoch = true, epoch
	}
	t.put(d)
	if refused {
		t.refusePending(d, m.Category, m.Value)
	}
	t.letGo(d.Switch, d.Id)
}

// unanswered notes that the switch was asked to monitor a device and says nothing.
// Clients don't wait for it: their monitors bring events once the switch answers.
// If it leaves a second request unanswered, the device is out of service to them.
func (t devices) unanswered(d *Device) {
	for _, w := range t.pendingOn(d) {
		t.monitors.up(w, false)
	}
	told := d.Silent > 1
	d.Silent = min(d.Silent+1, 2)
	if !told && d.Silent > 1 {
		t.inService(d, false)
	}
	t.devices.put(d)
}

// inService changes a device's service without the switch's word.
func (t devices) inService(d *Device, in bool) {
	typ, to := fsmpb.EventType_OUT_OF_SERVICE, fsmpb.ServiceState_SERVICE_OUT
	if in {
		typ, to = fsmpb.EventType_BACK_IN_SERVICE, fsmpb.ServiceState_IN_SERVICE
	}
	var changed bool
	if d.Service, changed = serviceOf(d, to); changed {
		t.tellFeature(d.Switch, &fsmpb.FeatureChange{Type: typ, Device: d.Id, Reconstructed: true})
	}
}

// keepNames takes the link's names of calls that were learnt before its epoch began:
// a hot standby heard the same of them as the connection before.
func (src *source) keepNames(known []*fsmpb.KnownCall) {
	for _, k := range known {
		if c, ok := src.calls.get(src.calls.became(k.Call)); ok && goodName(k.Name) {
			d := src.change(c)
			d.rename(k.Name)
			d.put()
		}
	}
}

// refusePending passes the switch's refusal on to the clients that wait.
func (t devices) refusePending(d *Device, category, value string) {
	for _, w := range t.pendingOn(d) {
		t.fail(t.askerOf(w), category, value)
		t.monitors.end(w)
	}
}

// refuseWaiting answers the clients that wait for a monitor or a routing registration at
// a switch that lost its link, as it answers those that ask for one from now on.
func (t devices) refuseWaiting(sw string) {
	if t.level < levelMended {
		return
	}
	for _, m := range t.monitors.pending(sw) {
		t.fail(t.askerOf(m), "systemResourceAvailibility", "networkOutOfService")
		t.monitors.end(m)
	}
	for _, r := range ofSwitch(t.Registrations(), sw) {
		if r.Pending {
			t.fail(t.askerOf(r), "systemResourceAvailibility", "networkOutOfService")
			t.routers.drop(r)
		}
	}
}

// pendingOn lists the monitors that wait for the device's upstream monitor.
func (t devices) pendingOn(d *Device) (ms []*Monitor) {
	for m := range t.monitors.on(d.Switch, d.Id) {
		if m.Pending {
			ms = append(ms, m)
		}
	}
	return ms
}

// reap drops a device that came with a monitor and that nothing holds any
// more: no client, no upstream monitor, no call.
func (t devices) reap(d *Device) {
	if !d.Provisioned && d.Monitors == 0 && !t.reported(d) && len(d.Calls) == 0 {
		t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, deviceKey(d.Switch, d.Id))
		t.delete(deviceKey(d.Switch, d.Id))
	}
}

// copyDevice copies a device so that the copy can be changed; its lists are
// replaced, never changed.
func copyDevice(d *Device) *Device {
	return &Device{
		Switch: d.Switch, Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, ServiceFrom: d.ServiceFrom,
		OwnerClients: d.OwnerClients, Site: d.Site, DefaultRoute: d.DefaultRoute, Provisioned: d.Provisioned,
		FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs,
		Service: d.Service, SignedOnAt: d.SignedOnAt, Agents: d.Agents, Dnd: d.Dnd, Forwarding: d.Forwarding,
		Calls: d.Calls, Monitors: d.Monitors, MonitoredEpoch: d.MonitoredEpoch, Refused: d.Refused,
		RefusedEpoch: d.RefusedEpoch, VerifiedEpoch: d.VerifiedEpoch, Tries: d.Tries, Version: d.Version,
		ReleaseMs: d.ReleaseMs, FeatureOrdinal: d.FeatureOrdinal, FeatureEpoch: d.FeatureEpoch,
		Resync: d.Resync, DeferredOrdinal: d.DeferredOrdinal, DeferredEpoch: d.DeferredEpoch,
		Audit: d.Audit, Alerting: d.Alerting, Queued: d.Queued, Held: d.Held, Connected: d.Connected,
		Subscription: d.Subscription, Sequence: d.Sequence, Silent: d.Silent, Compared: d.Compared,
		Gap: d.Gap, HeldEvents: d.HeldEvents, MonitorData: d.MonitorData, MonitorPrivate: d.MonitorPrivate, Owed: d.Owed,
	}
}
