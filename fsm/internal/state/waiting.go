package state

import (
	"cmp"
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The kinds of entries in the index of waiting facts.
const (
	waitsAtDevice  = "d"
	waitsUnderID   = "c"
	waitsToCompare = "s"
)

// WaitingKey orders a switch's waiting facts as they were committed.
func WaitingKey(w *fsmpb.WaitingFact) string {
	return w.Switch + Sep + IDKey(w.Fact.GetEpoch()) + IDKey(w.Fact.GetOrdinal())
}

func waitingPrefix(sw, kind, name string) string { return sw + Sep + kind + name + Sep }

func (s *Data) waitingChanged(old, now *fsmpb.WaitingFact) {
	w := cmp.Or(now, old) // a change keeps the device and the call IDs
	index := func(kind, name string) {
		if key := waitingPrefix(w.Switch, kind, name) + WaitingKey(w); now != nil {
			s.waitingOn.put(key, struct{}{})
		} else {
			s.waitingOn.delete(key)
		}
	}
	index(waitsAtDevice, w.Device)
	if w.Fact.GetDeviceSnapshot().GetCallsKnown() {
		index(waitsToCompare, w.Device)
	}
	for _, id := range w.Calls {
		index(waitsUnderID, id)
	}
}

func (s *Data) waits(sw, kind, name string) bool {
	if s.WaitingFacts.Len() > 0 && name != "" {
		for range Under(&s.waitingOn, waitingPrefix(sw, kind, name)) {
			return true
		}
	}
	return false
}

// WaitsAt reports whether a fact of a device waits.
func (s *Data) WaitsAt(sw, device string) bool { return s.waits(sw, waitsAtDevice, device) }

// WaitsUnder reports whether a fact with one of the switch's call IDs waits.
func (s *Data) WaitsUnder(sw, callID string) bool { return s.waits(sw, waitsUnderID, callID) }

// SnapshotWaits reports whether a snapshot of a device's calls waits.
func (s *Data) SnapshotWaits(sw, device string) bool { return s.waits(sw, waitsToCompare, device) }

// Waiting yields a switch's waiting facts, oldest first.
func (s *Data) Waiting(sw string) iter.Seq[*fsmpb.WaitingFact] {
	return Values(RowsUnder(&s.WaitingFacts, sw+Sep))
}
