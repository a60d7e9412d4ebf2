package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client's monitor is ours; the upstream monitor of its device at the switch
// is shared by all clients and re-created in each link epoch.

// monitors are what clients want to hear of.
type monitors struct {
	*txn
	*table[uint64, *Monitor]
}

// monitorChanged keeps whose monitors there are, and on which devices.
func (s *data) monitorChanged(old, m *Monitor) {
	if m.GetPending() {
		s.starting.put(m.Switch+sep+idKey(m.Xref), m.Xref)
	} else if old.GetPending() {
		s.starting.delete(old.Switch + sep + idKey(old.Xref))
	}
	if old != nil && m != nil && old.Session == m.Session {
		return
	}
	if old != nil {
		s.watchers.delete(watcherKey(old))
		s.owned.delete(idKey(old.Session) + idKey(old.Xref))
		if n := s.owning.at(old.Session); n > 1 {
			s.owning.put(old.Session, n-1)
		} else {
			s.owning.delete(old.Session)
		}
	}
	if m != nil {
		s.owning.put(m.Session, s.owning.at(m.Session)+1)
		s.owned.put(idKey(m.Session)+idKey(m.Xref), m.Xref)
		if m.Call == 0 {
			s.watchers.put(watcherKey(m), m.Xref)
		}
	}
}

func watcherKey(m *Monitor) string { return deviceKey(m.Switch, m.Device) + sep + idKey(m.Xref) }

// of lists a session's monitors by cross reference ID, the first most of them if that
// isn't 0. They may be changed meanwhile.
func (t monitors) of(session uint64, most int) (list []*Monitor) {
	for _, xref := range under(&t.owned, idKey(session)) {
		if m, ok := t.get(xref); ok {
			list = append(list, m)
		}
		if len(list) == most {
			break
		}
	}
	return list
}

// pending lists a switch's monitors that wait for their response, by cross reference ID.
func (t monitors) pending(sw string) (list []*Monitor) {
	for _, xref := range under(&t.starting, sw+sep) {
		list = append(list, t.at(xref))
	}
	return list
}

// on yields the monitors on a device, by cross reference ID; those on everything if it is empty.
func (t monitors) on(sw, device string) iter.Seq[*Monitor] {
	return func(yield func(*Monitor) bool) {
		for _, xref := range under(&t.watchers, deviceKey(sw, device)+sep) {
			if m, ok := t.get(xref); ok && !yield(m) {
				return
			}
		}
	}
}

// start claims an equal monitor that the client's earlier connection
// left, or makes a new one.
func (t monitors) start(a asker, c *fsmpb.StartMonitor) Result {
	sw := a.session.Switch
	m := &Monitor{
		Session: a.session.Id, Switch: sw, Type: c.Type, Filter: c.Filter, RawFilter: c.RawFilter,
		Claimed: true, Ordinal: a.ordinal, Invoke: a.invoke,
	}
	everything := t.level >= LevelCisco && c.Type == fsmpb.MonitorType_EVERYTHING
	switch {
	case everything == (c.Device != "" || c.Call != 0):
		return t.fail(a, "operation", "invalidMonitorObject")
	case c.Device != "":
		m.Device = t.DeviceID(sw, c.Device)
		if !goodName(m.Device) {
			return t.fail(a, "operation", "invalidDeviceID")
		}
	case c.Call != 0:
		if call, ok := t.calls.get(c.Call); !ok || call.Switch != sw {
			return t.fail(a, "operation", "invalidCallID")
		}
		m.Call = c.Call
	}
	if !t.relay.shares(m, c.Data) {
		return t.fail(a, "operation", "requestIncompatibleWithObject")
	}
	if old, ok := t.unclaimed(m); ok {
		return t.claim(a, old, c.Filter)
	}
	if t.owning.at(a.session.Id) >= t.settings.MonitorsPerSession || t.level >= levelMended && t.crowded(m) || t.hoards(a.session) {
		return t.fail(a, "systemResourceAvailibility", "overallMonitorLimitExceeded")
	}
	if !everything && !t.links.driven(sw) {
		return t.fail(a, "systemResourceAvailibility", "networkOutOfService")
	}
	t.counters.Xref++
	m.Xref = t.counters.Xref
	if m.Device == "" {
		t.up(m, !everything || t.devices.watchAll(sw) && t.switches.at(sw).Ready)
		return Result{ID: m.Xref}
	}
	d := t.devices.watch(sw, m.Device, fsmpb.DeviceKind_STATION)
	d = t.relay.monitorWith(d, c.Data)
	m.Pending = true
	t.monitors.put(m)
	if d.Silent == 0 {
		t.answerPending(d, false)
		return Result{ID: m.Xref}
	}
	t.up(m, false)
	if d.Silent > 1 { // the others hear it again, which changes nothing for them
		t.tellFeature(sw, &fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: d.Id, Reconstructed: true})
	}
	return Result{ID: m.Xref}
}

// Bounds of the monitors on one device or call, each of which is looked at when another one
// comes: of all clients, and of one, so that none keeps the others out.
const (
	monitorsPerDevice = 2048
	monitorsOfOne     = monitorsPerDevice / 2
)

// hoards tells whether a client has as many monitors in all its sessions as four of them may have. That
// takes a look at all sessions, and so is asked for a session's first monitor and each 256th.
func (t monitors) hoards(s *Session) bool {
	if t.level < levelKept || t.owning.at(s.Id)%256 != 0 {
		return false
	}
	all, client := uint32(0), t.clientOf(s.Identity)
	for o := range t.Sessions() {
		if o.Switch == s.Switch && t.clientOf(o.Identity) == client {
			all += t.owning.at(o.Id)
		}
	}
	return all >= SessionsFull*t.settings.MonitorsPerSession
}

// SessionsFull is how many of a client's sessions may have as many monitors as there may be.
const SessionsFull = 4

// crowded tells whether a device or a call has as many monitors as it may have. Since feature
// level 6 calls are bounded, too, and a client is one however many sessions it has.
func (t monitors) crowded(m *Monitor) bool {
	all, own, client := 0, 0, t.clientOf(t.sessions.at(m.Session).GetIdentity())
	count := func(o *Monitor) {
		if all++; o.Session == m.Session || t.level >= LevelOperators && t.clientOf(t.sessions.at(o.Session).GetIdentity()) == client {
			own++
		}
	}
	if m.Call == 0 {
		for o := range t.monitors.on(m.Switch, m.Device) {
			count(o)
		}
	} else if t.level >= LevelOperators {
		for _, x := range t.calls.at(m.Call).GetFollowers() {
			if o, ok := t.get(x); ok && o.Device == "" {
				count(o)
			}
		}
	}
	return all >= monitorsPerDevice || own >= monitorsOfOne
}

// unclaimed finds the oldest unclaimed monitor of the session that equals m.
func (t monitors) unclaimed(m *Monitor) (*Monitor, bool) {
	equal := func(o *Monitor) bool {
		return o != nil && o.Session == m.Session && !o.Claimed && !o.Pending &&
			o.Device == m.Device && o.Call == m.Call && o.Type == m.Type && o.RawFilter == m.RawFilter
	}
	if m.Call != 0 {
		for _, x := range t.calls.at(m.Call).GetFollowers() {
			if o := t.monitors.at(x); equal(o) {
				return o, true
			}
		}
		return nil, false
	}
	for o := range t.monitors.on(m.Switch, m.Device) {
		if equal(o) {
			return o, true
		}
	}
	return nil, false
}

// claim gives an unclaimed monitor to the session's present attachment. The
// events of the gap follow the answer: the session replays the feed from
// resume_from up to the answer's position.
func (t monitors) claim(a asker, m *Monitor, filter uint64) Result {
	from := PositionOf(m.ResumeFrom)
	started := &fsmpb.MonitorStarted{Xref: m.Xref, Resumed: true, Existing: true}
	if a.session.SnapshotResume {
		from = t.feed.last // the client asks for snapshots instead
	} else if from.Before(t.feed.floor) {
		from, started.GapLost = t.feed.floor, true
	}
	started.ResumeFrom = from.Proto()
	started.Monitor = t.edit(m, func(m *Monitor) {
		m.Claimed, m.Filter, m.ResumeFrom, m.Started = true, filter, from.Proto(), t.next()
	})
	t.noteService(started)
	t.answer(a, &fsmpb.Reply{Body: &fsmpb.Reply_Monitor{Monitor: started}})
	t.signOns.monitored(m)
	return Result{ID: m.Xref}
}

// comparisonMs is how long a MonitorStart waits for its device's first snapshot.
const comparisonMs = 2000

// answerPending answers the MonitorStarts that wait for a device: once its monitor at
// the switch is up, and the calls that are there already are known. Until then what
// happens to them can't be told. A snapshot that takes too long holds nobody up: late.
func (t monitors) answerPending(d *Device, late bool) {
	list := t.devices.pendingOn(d)
	if len(list) == 0 || !t.reported(d) {
		return
	}
	key := deviceKey(d.Switch, d.Id)
	if t.level >= levelMended && !t.verified(d) && !late {
		if !Awaited(t.State, d) {
			t.setDeadline(fsmpb.DeadlineKind_COMPARISON, key, t.timeMS+comparisonMs)
		}
		return
	}
	t.clearDeadline(fsmpb.DeadlineKind_COMPARISON, key)
	for _, m := range list {
		t.up(m, t.verified(d))
	}
}

// Awaited tells whether a client's MonitorStart waits for a device's snapshot.
func Awaited(s *State, d *Device) bool {
	_, waits := s.deadlines.get(deadlineKey(fsmpb.DeadlineKind_COMPARISON, deviceKey(d.Switch, d.Id)))
	return waits
}

// Waiting is the session of which a MonitorStart waits for a device; 0: there is none.
func Waiting(s *State, d *Device) uint64 {
	for _, xref := range under(&s.watchers, deviceKey(d.Switch, d.Id)+sep) {
		if m := s.monitors.at(xref); m.GetPending() {
			return m.Session
		}
	}
	return 0
}

// up answers a MonitorStart. existing tells whether we know all calls
// that the object had before.
func (t monitors) up(m *Monitor, existing bool) {
	m = t.edit(m, func(m *Monitor) {
		m.Pending, m.Started = false, t.next()
		m.ResumeFrom = m.Started
	})
	started := &fsmpb.MonitorStarted{Xref: m.Xref, Existing: existing, Monitor: m}
	t.noteService(started)
	t.answer(t.askerOf(m), &fsmpb.Reply{Body: &fsmpb.Reply_Monitor{Monitor: started}})
	t.follow(m)
	t.signOns.monitored(m)
}

// noteService says with a monitor where its device is in service, if somebody has to sign on for
// it: that was told long before.
func (t monitors) noteService(started *fsmpb.MonitorStarted) {
	d, ok := t.devices.find(started.Monitor.Switch, started.Monitor.Device)
	started.Private = d.GetMonitorPrivate()
	if ok && t.level >= LevelSites && d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH {
		started.OutOfService, started.Site = d.Service != fsmpb.ServiceState_IN_SERVICE, d.SignedOnAt
	}
}

// stop ends a monitor on its client's demand.
func (t monitors) stop(a asker, xref uint64) Result {
	m, ok := t.own(a, xref)
	if !ok {
		return t.fail(a, "operation", "invalidMonitorCrossRefID")
	}
	t.tellEnd(m, "stopped by its client", true)
	t.end(m)
	return t.done(a, xref)
}

func (t monitors) changeFilter(a asker, c *fsmpb.ChangeFilter) Result {
	m, ok := t.own(a, c.Xref)
	if !ok {
		return t.fail(a, "operation", "invalidMonitorCrossRefID")
	}
	t.edit(m, func(m *Monitor) { m.Filter, m.RawFilter = c.Filter, c.RawFilter })
	t.answer(a, &fsmpb.Reply{Body: &fsmpb.Reply_Filter{Filter: &fsmpb.FilterChanged{Xref: c.Xref, Filter: c.Filter, RawFilter: c.RawFilter}}})
	return Result{ID: c.Xref}
}

// own finds a monitor that the asking client knows of.
func (t monitors) own(a asker, xref uint64) (*Monitor, bool) {
	m, ok := t.monitors.get(xref)
	return m, ok && m.Session == a.session.Id && !m.Pending
}

// end drops a monitor and what it held.
func (t monitors) end(m *Monitor) {
	if _, ok := t.get(m.Xref); !ok {
		return
	}
	t.delete(m.Xref)
	switch {
	case m.Device != "":
		t.signOns.unmonitored(m)
		t.devices.unwatch(m.Switch, m.Device)
	case m.Call == 0:
		t.devices.releaseAllLater(m.Switch)
	}
}

func (t monitors) tellEnd(m *Monitor, reason string, byClient bool) {
	t.emit(&Record{Switch: m.Switch, Kind: &fsmpb.Record_MonitorEnded{MonitorEnded: &fsmpb.MonitorEnded{
		Xref: m.Xref, Session: m.Session, Reason: reason, ByClient: byClient,
	}}})
}
