package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"

	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A client's monitor exists only in Holdline. The device's monitor at the switch is shared by all
// clients, and belongs to a link epoch.

// Monitors changes the clients' monitors.
type Monitors struct {
	*state.Txn
	table   state.Writer[uint64, *fsmpb.Monitor]
	calls   *callmodel.Calls
	devices *callmodel.Devices
	relay   *streams.Relay
	signOns *signon.SignOns
	routers *requests.Routers

	expiredTable state.Writer[string, *fsmpb.ExpiredMonitor]
	switchTable  state.Writer[string, *fsmpb.Switch]
}

// start claims an equal monitor of the client's earlier connection, or creates one.
func (t *Monitors) start(a state.Requester, c *fsmpb.StartMonitor) state.Result {
	sw := a.Session.Switch
	m := &fsmpb.Monitor{
		Session: a.Session.Id, Switch: sw, Type: c.Type, Filter: c.Filter, RawFilter: c.RawFilter,
		Claimed: true, Ordinal: a.Ordinal, Invoke: a.Invoke,
	}
	everything := t.Level >= state.LevelCisco && c.Type == fsmpb.MonitorType_EVERYTHING
	switch {
	case everything == (c.Device != "" || c.Call != 0):
		return t.Fail(a, "operation", "invalidMonitorObject")
	case c.Device != "":
		m.Device = t.DeviceID(sw, c.Device)
		if !state.ValidName(m.Device) {
			return t.Fail(a, "operation", "invalidDeviceID")
		}
	case c.Call != 0:
		if call, ok := t.MonitoredCall(c.Call); !ok || call.Switch != sw {
			return t.Fail(a, "operation", "invalidCallID")
		}
		m.Call = c.Call
	}
	if !t.relay.CanShareMonitor(m, c) {
		return t.Fail(a, "operation", "requestIncompatibleWithObject")
	}
	if old, ok := t.unclaimed(m); ok {
		t.postponeUnclaimed(a.Session.Id)
		return t.claim(a, old, c.Filter)
	}
	if t.MonitorCounts.At(a.Session.Id) >= t.MaxMonitors() || t.Level >= state.LevelDeviceMonitorLimit && t.objectAtLimit(m) || t.clientAtLimit(a.Session) {
		return t.Fail(a, "systemResourceAvailibility", "overallMonitorLimitExceeded")
	}
	if !everything && !t.Reachable(sw) {
		return t.Fail(a, "systemResourceAvailibility", "networkOutOfService")
	}
	t.Counters.Xref++
	m.Xref = t.Counters.Xref
	if m.Device == "" {
		t.Confirm(m, !everything || t.devices.WatchAll(sw) && t.Switches.At(sw).Ready)
		return state.Result{ID: m.Xref}
	}
	d := t.devices.Watch(sw, m.Device, fsmpb.DeviceKind_STATION)
	d = t.relay.SetMonitorData(d, c)
	m.Pending = true
	t.table.Put(m)
	if d.Silent == 0 {
		t.AnswerPending(d, false)
		return state.Result{ID: m.Xref}
	}
	t.Confirm(m, false)
	if d.Silent > 1 { // other clients get a harmless duplicate
		t.devices.EmitFeature(sw, &fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: d.Id, Reconstructed: true})
	}
	return state.Result{ID: m.Xref}
}

// postponeUnclaimed restarts the timer of a session's unclaimed monitors once half of it has passed.
// A client with tens of thousands of monitors may need longer than the timer to claim them all.
func (t *Monitors) postponeUnclaimed(session uint64) {
	d, ok := t.Deadlines.Get(state.DeadlineKey(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(session)))
	if ok && t.Level >= state.LevelClaimProgress && d.DueMs-t.TimeMS < t.Settings.UnclaimedMs/2 {
		t.SetDeadline(d.Kind, d.Key, t.TimeMS+t.Settings.UnclaimedMs)
	}
}

// Limits of the monitors on one device or call, which every MonitorStart scans: in total, and per
// client so that none can exclude the others.
const (
	MonitorsPerDevice          = 2048
	monitorsPerDeviceAndClient = MonitorsPerDevice / 2
)

// clientAtLimit reports whether a client has SessionsFull sessions' worth of monitors. The check
// scans all sessions, so it runs only for a session's first monitor and each 256th.
func (t *Monitors) clientAtLimit(s *fsmpb.Session) bool {
	if t.Level < state.LevelClientMonitorLimit || t.MonitorCounts.At(s.Id)%256 != 0 {
		return false
	}
	all, client := uint32(0), t.ClientOf(s.Identity)
	for o := range t.Sessions.Values() {
		if o.Switch == s.Switch && t.ClientOf(o.Identity) == client {
			all += t.MonitorCounts.At(o.Id)
		}
	}
	return all >= SessionsFull*t.MaxMonitors()
}

// SessionsFull is how many sessions' worth of monitors one client may have.
const SessionsFull = 4

// objectAtLimit reports whether a device or call has reached a monitor limit. From LevelOperators,
// calls are limited too, and a client's sessions count together.
func (t *Monitors) objectAtLimit(m *fsmpb.Monitor) bool {
	all, own, client := 0, 0, t.ClientOf(t.Sessions.At(m.Session).GetIdentity())
	count := func(o *fsmpb.Monitor) {
		if all++; o.Session == m.Session || t.Level >= state.LevelOperators && t.ClientOf(t.Sessions.At(o.Session).GetIdentity()) == client {
			own++
		}
	}
	if m.Call == 0 {
		for o := range t.MonitorsOn(m.Switch, m.Device) {
			count(o)
		}
	} else if t.Level >= state.LevelOperators {
		for _, x := range t.Calls.At(m.Call).GetFollowers() {
			if o, ok := t.Monitors.Get(x); ok && o.Device == "" {
				count(o)
			}
		}
	}
	return all >= MonitorsPerDevice || own >= monitorsPerDeviceAndClient
}

// unclaimed finds the oldest unclaimed monitor of the session that equals m.
func (t *Monitors) unclaimed(m *fsmpb.Monitor) (*fsmpb.Monitor, bool) {
	equal := func(o *fsmpb.Monitor) bool {
		if o == nil || o.Session != m.Session || o.Claimed || o.Pending {
			return false
		}
		return o.Device == m.Device && o.Call == m.Call && o.Type == m.Type && o.RawFilter == m.RawFilter
	}
	if m.Call != 0 {
		for _, x := range t.Calls.At(m.Call).GetFollowers() {
			if o := t.Monitors.At(x); equal(o) {
				return o, true
			}
		}
		return nil, false
	}
	for o := range t.MonitorsOn(m.Switch, m.Device) {
		if equal(o) {
			return o, true
		}
	}
	return nil, false
}

// claim gives an unclaimed monitor to the session's present attachment. After the response, the
// connection replays the feed from resume_from to the response's position.
func (t *Monitors) claim(a state.Requester, m *fsmpb.Monitor, filter uint64) state.Result {
	from, verdict := Resume(a.Session, m, nil, t.Feed.Floor())
	started := &fsmpb.MonitorStarted{Xref: m.Xref, Resumed: true, Existing: true, Unproven: verdict == Unproven}
	if verdict == Broken && a.Session.SnapshotResume {
		from, started.GapLost = t.Feed.Last(), t.Level >= state.LevelConfirmed
	} else if verdict == Broken {
		from, started.GapLost = t.Feed.Floor(), true
	}
	started.ResumeFrom = from.Proto()
	started.Monitor = t.table.Edit(m, func(m *fsmpb.Monitor) {
		m.Claimed, m.Filter, m.ResumeFrom, m.Started = true, filter, from.Proto(), t.NextPosition()
		m.Gap = verdict != Continued && t.Level >= state.LevelConfirmed
	})
	t.noteService(started)
	t.Reply(a, &fsmpb.Reply{Body: &fsmpb.Reply_Monitor{Monitor: started}})
	t.signOns.MonitorStarted(m)
	return state.Result{ID: m.Xref}
}

// Confirm answers a MonitorStart. existing means that the object's earlier calls are all known.
func (t *Monitors) Confirm(m *fsmpb.Monitor, existing bool) {
	gap := t.succeedsExpired(m)
	m = t.table.Edit(m, func(m *fsmpb.Monitor) {
		m.Pending, m.Started, m.Gap = false, t.NextPosition(), gap
		m.ResumeFrom = m.Started
	})
	started := &fsmpb.MonitorStarted{Xref: m.Xref, Existing: existing, Monitor: m, GapLost: gap}
	t.noteService(started)
	t.Reply(t.RequesterOf(m), &fsmpb.Reply{Body: &fsmpb.Reply_Monitor{Monitor: started}})
	t.followExisting(m)
	t.signOns.MonitorStarted(m)
}

// noteService adds the device's private data to a response, and the service state and site of a DN
// that needs a sign-on, whose events preceded this monitor.
func (t *Monitors) noteService(started *fsmpb.MonitorStarted) {
	d, ok := t.DeviceByID(started.Monitor.Switch, started.Monitor.Device)
	started.Private = d.GetMonitorPrivate()
	if ok && t.Level >= state.LevelSites && d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH {
		started.OutOfService, started.Site = d.Service != fsmpb.ServiceState_IN_SERVICE, d.SignedOnAt
	}
}

// stop ends a monitor at its client's request.
func (t *Monitors) stop(a state.Requester, xref uint64) state.Result {
	m, ok := t.own(a, xref)
	if !ok {
		return t.Fail(a, "operation", "invalidMonitorCrossRefID")
	}
	t.emitEnd(m, "stopped by its client", true)
	t.end(m)
	return t.Succeed(a, xref)
}

func (t *Monitors) changeFilter(a state.Requester, c *fsmpb.ChangeFilter) state.Result {
	m, ok := t.own(a, c.Xref)
	if !ok {
		return t.Fail(a, "operation", "invalidMonitorCrossRefID")
	}
	t.table.Edit(m, func(m *fsmpb.Monitor) { m.Filter, m.RawFilter = c.Filter, c.RawFilter })
	t.Reply(a, &fsmpb.Reply{Body: &fsmpb.Reply_Filter{Filter: &fsmpb.FilterChanged{Xref: c.Xref, Filter: c.Filter, RawFilter: c.RawFilter}}})
	return state.Result{ID: c.Xref}
}

// own finds a confirmed monitor of the requesting session.
func (t *Monitors) own(a state.Requester, xref uint64) (*fsmpb.Monitor, bool) {
	m, ok := t.Monitors.Get(xref)
	return m, ok && m.Session == a.Session.Id && !m.Pending
}

// end removes a monitor and releases its device.
func (t *Monitors) end(m *fsmpb.Monitor) {
	if _, ok := t.Monitors.Get(m.Xref); !ok {
		return
	}
	t.table.Delete(m.Xref)
	switch {
	case m.Device != "":
		t.signOns.MonitorEnded(m)
		t.devices.Unwatch(m.Switch, m.Device)
	case m.Call == 0:
		t.devices.ReleaseAllLater(m.Switch)
	}
}

func (t *Monitors) emitEnd(m *fsmpb.Monitor, reason string, byClient bool) {
	t.Emit(&fsmpb.Record{Switch: m.Switch, Kind: &fsmpb.Record_MonitorEnded{MonitorEnded: &fsmpb.MonitorEnded{
		Xref: m.Xref, Session: m.Session, Reason: reason, ByClient: byClient,
	}}})
}
