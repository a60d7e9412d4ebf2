package sessions

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// SnapshotWaitMS is how long a MonitorStart waits for its device's first snapshot.
const SnapshotWaitMS = 2000

// AnswerPending answers a device's pending MonitorStarts once its monitor at the switch is up and
// its existing calls are known, so that later events refer to known calls. If timedOut is set, the
// snapshot has timed out and is not awaited.
func (t *Monitors) AnswerPending(d *fsmpb.Device, timedOut bool) {
	list := t.PendingOn(d)
	if len(list) == 0 || !t.Reported(d) {
		return
	}
	key := state.DeviceKey(d.Switch, d.Id)
	if t.Level >= state.LevelMonitorAwaitsSnapshot && !t.Verified(d) && !timedOut {
		if !Awaited(t.Data, d) {
			t.SetDeadline(fsmpb.DeadlineKind_COMPARISON, key, t.TimeMS+SnapshotWaitMS)
		}
		return
	}
	t.ClearDeadline(fsmpb.DeadlineKind_COMPARISON, key)
	for _, m := range list {
		t.Confirm(m, t.Verified(d))
	}
}

// Awaited reports whether a client's MonitorStart waits for a device's snapshot.
func Awaited(s *state.Data, d *fsmpb.Device) bool {
	_, waits := s.Deadlines.Get(state.DeadlineKey(fsmpb.DeadlineKind_COMPARISON, state.DeviceKey(d.Switch, d.Id)))
	return waits
}

// AwaitedDevices yields the devices of a switch for which Awaited is true.
func AwaitedDevices(s *state.Data, sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		for _, due := range state.RowsUnder(&s.Deadlines, state.DeadlineKey(fsmpb.DeadlineKind_COMPARISON, sw+state.Sep)) {
			if d, ok := s.Devices.Get(due.Key); ok && !yield(d) {
				return
			}
		}
	}
}

// Waiting returns a session whose MonitorStart on a device is pending, or 0.
func Waiting(s *state.Data, d *fsmpb.Device) uint64 {
	for m := range s.MonitorsOn(d.Switch, d.Id) {
		if m.Pending {
			return m.Session
		}
	}
	return 0
}

// PendingOn lists the monitors that wait for the device's monitor at the switch.
func (t *Monitors) PendingOn(d *fsmpb.Device) (ms []*fsmpb.Monitor) {
	for m := range t.MonitorsOn(d.Switch, d.Id) {
		if m.Pending {
			ms = append(ms, m)
		}
	}
	return ms
}

// RejectPending forwards the switch's refusal of a monitor to the waiting clients.
func (t *Monitors) RejectPending(d *fsmpb.Device, category, value string) {
	for _, w := range t.PendingOn(d) {
		t.Fail(t.RequesterOf(w), category, value)
		t.end(w)
	}
}

// LinkDown rejects the pending monitors and route registrations of a switch that has no link.
func (t *Monitors) LinkDown(sw string) {
	if t.Level < state.LevelRejectOnLinkDown {
		return
	}
	for _, m := range t.PendingMonitors(sw) {
		t.Fail(t.RequesterOf(m), "systemResourceAvailibility", "networkOutOfService")
		t.end(m)
	}
	for _, r := range state.OfSwitch(t.Registrations.Values(), sw) {
		if r.Pending {
			t.Fail(t.RequesterOf(r), "systemResourceAvailibility", "networkOutOfService")
			t.routers.Drop(r)
		}
	}
}
