package links

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Monitors and the switch's call IDs are stamped with an epoch, and a claim voids them all. A hot
// standby has the same monitors, and on the same link the same call IDs. It says so in one fact,
// and the switch goes on using the earlier stamps, so no device or call is rewritten.

// Inherits reports whether the fact with an ordinal carries earlier stamps into its epoch. That must
// happen before anything is stamped, so only the report of a gap may precede it.
func Inherits(h *fsmpb.Inheritance, ordinal uint64) bool {
	return ordinal <= 2 && (h.GetMonitorEpoch() != 0 || h.GetNameEpoch() != 0)
}

// Inherit applies the monitors and call IDs that a hot standby brings into its epoch.
func (t *Links) Inherit(src *callmodel.Source, h *fsmpb.Inheritance) {
	if t.Level < state.LevelInheritance {
		return
	}
	if Inherits(h, src.Ordinal) && h.GetMonitorEpoch() < src.Epoch && h.GetNameEpoch() < src.Epoch {
		for _, id := range h.GetExcept() {
			if d, ok := t.DeviceByID(src.Switch, id); ok && d.MonitoredEpoch == h.MonitorEpoch {
				t.devices.Edit(d, src.MonitorEnded)
			}
		}
		t.switchTable.Edit(t.Switches.At(src.Switch), func(s *fsmpb.Switch) { s.MonitorEpoch, s.NameEpoch = h.GetMonitorEpoch(), h.GetNameEpoch() })
		src.Inherited = h.GetNameEpoch()
		for _, id := range h.GetExcept() {
			if d, ok := t.DeviceByID(src.Switch, id); ok {
				src.VoidUnobservedIDs(d)
			}
		}
		t.answerPendingMonitors(src.Switch)
	}
	src.KeepCallIDs(h.GetCalls())
	t.relay.KeepCallIDs(slices.Concat(h.GetCalls(), h.GetRelayedCalls()))
}

func (t *Links) answerPendingMonitors(sw string) {
	for _, m := range t.PendingMonitors(sw) {
		if d, ok := t.DeviceByID(sw, m.Device); ok {
			t.monitors.AnswerPending(d, false)
		}
	}
}
