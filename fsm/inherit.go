package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Monitors and the switch's call IDs are stamped with an epoch, and a claim voids them all. A hot
// standby has the same monitors, and on the same link the same call IDs. It says so in one fact,
// and the switch goes on using the earlier stamps, so no device or call is rewritten.

// MonitorEpoch is the MonitoredEpoch of the devices that a switch reports on now; 0 if it has no epoch.
func MonitorEpoch(sw *Switch) uint64 { return cmp.Or(sw.GetMonitorEpoch(), sw.GetEpoch()) }

// NameEpoch is the epoch of the switch's call IDs that are valid now; 0 if it has no epoch.
func NameEpoch(sw *Switch) uint64 { return cmp.Or(sw.GetNameEpoch(), sw.GetEpoch()) }

// Reported reports whether the switch sends the events of a device, which may be nil.
func (s *State) Reported(d *Device) bool { return d != nil && s.reported(d) }

// nameEpoch is the stamp of the call IDs in the present fact.
func (src *source) nameEpoch() uint64 {
	if src.inherited != 0 && src.inherited < src.epoch {
		return src.inherited
	}
	return src.epoch
}

// endedAs reports whether a call ended in this epoch under a valid name. After a takeover, the
// name of one that ended earlier may have been reused unseen.
func (src *source) endedAs(b *Tombstone, name string) bool {
	return nameOn(b.GetNames(), src.link.Name, name).GetEpoch() == src.nameEpoch() && (src.nameEpoch() == src.epoch || b.Epoch == src.epoch)
}

// Inherits reports whether the fact with an ordinal carries earlier stamps into its epoch. That must
// happen before anything is stamped, so only the report of a gap may precede it.
func Inherits(h *fsmpb.Inheritance, ordinal uint64) bool {
	return ordinal <= 2 && (h.GetMonitorEpoch() != 0 || h.GetNameEpoch() != 0)
}

// inherit applies what a hot standby brings into its epoch.
func (src *source) inherit(h *fsmpb.Inheritance) {
	if src.level < LevelInheritance {
		return
	}
	if Inherits(h, src.ordinal) && h.GetMonitorEpoch() < src.epoch && h.GetNameEpoch() < src.epoch {
		for _, id := range h.GetExcept() {
			if d, ok := src.devices.find(src.sw, id); ok && d.MonitoredEpoch == h.MonitorEpoch {
				src.devices.edit(d, func(d *Device) { d.MonitoredEpoch = 0 })
			}
		}
		src.switches.edit(src.switches.at(src.sw), func(s *Switch) { s.MonitorEpoch, s.NameEpoch = h.GetMonitorEpoch(), h.GetNameEpoch() })
		src.inherited = h.GetNameEpoch()
		for _, m := range src.monitors.pending(src.sw) {
			if d, ok := src.devices.find(src.sw, m.Device); ok {
				src.monitors.answerPending(d, false)
			}
		}
	}
	src.keepNames(h.GetCalls())
	src.relay.keepNames(slices.Concat(h.GetCalls(), h.GetRelayedCalls()))
}
