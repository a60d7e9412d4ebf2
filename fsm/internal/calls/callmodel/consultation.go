package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A consultation inherits from the call that its device holds, which no event names. After a gap, that
// call may have ended unseen, or the device may hold another one by now.

// CauseConsultation is the cause of the events that start a consultation.
const CauseConsultation = "consultation"

// copyConsultedData gives a consultation call the data of the call that its device holds.
func (d *draft) copyConsultedData(device string) {
	dev, ok := d.DeviceByID(d.c.Switch, device)
	if !ok || d.c.ConsultedFrom != 0 {
		return
	}
	from := d.primaryCall(dev)
	if from == nil {
		return
	}
	d.c.ConsultedFrom = from.Id
	if from.Data != nil {
		copied := &fsmpb.CallData{Correlator: from.Data.Correlator, UserData: from.Data.UserData,
			AccountCode: from.Data.AccountCode, Variables: d.dataFor(from, device).Variables, Named: from.Data.Named}
		d.c.Data = d.limitData(MergeData(copied, d.c.Data))
	}
}

// overtakesConsultation reports whether another party's event starts a call whose caller is consulting. BroadWorks
// has no such cause: its driver infers one from the caller's held call, and the same rule applies here.
func (d *draft) overtakesConsultation(e *fsmpb.CallEvent, caller string) bool {
	if d.Level < state.LevelOvertakenConsultation || d.Switches.At(d.c.Switch).GetProtocol() != "broadworks" {
		return false
	}
	dev, ok := d.DeviceByID(d.c.Switch, caller)
	if !ok || d.existed || state.IsDevice(e.LastRedirection) {
		return false
	}
	from := d.primaryCall(dev)
	return from != nil && state.ConnOf(from, caller).GetState() == fsmpb.ConnectionState_HOLD
}

// primaryCall returns the call from which a device consults, or nil.
func (d *draft) primaryCall(dev *fsmpb.Device) (from *fsmpb.Call) {
	if c, live := d.Calls.Get(d.Primary); live {
		return c
	}
	var best *fsmpb.Connection
	for _, id := range d.CallsBeside(dev, d.c) {
		c := d.Calls.At(id)
		x := state.ConnOf(c, dev.Id)
		if id == d.c.Id || x == nil || inProgress(x) || !MayInheritFrom(d.Data, dev, c) {
			continue
		}
		// The switch may report the consultation before the hold.
		held, bestHeld := x.State == fsmpb.ConnectionState_HOLD, best.GetState() == fsmpb.ConnectionState_HOLD
		if best == nil || held && !bestHeld || held == bestHeld && x.SinceMs >= best.SinceMs {
			from, best = c, x
		}
	}
	return from
}

// MayInheritFrom reports whether one of a device's calls is certain enough to be taken for the one that the
// device has put on hold last.
func MayInheritFrom(s *state.Data, d *fsmpb.Device, c *fsmpb.Call) bool {
	isCSTA := state.SpeaksCSTA(s.Switches.At(d.Switch))
	switch {
	case s.Level < state.LevelVerifiedInheritance:
		return true
	case isCSTA && hasOnlyVoidIDs(c), hasRivalHold(s, d, c):
		return false
	case d.EventsLost, isCSTA && s.Wanted(d) && !s.Reported(d):
		return wasJustHeld(s, d, c)
	}
	return true
}

// hasOnlyVoidIDs reports whether no message has identified a call since a gap.
func hasOnlyVoidIDs(c *fsmpb.Call) bool {
	if len(c.Names) == 0 { // a new call has taken its ID
		return c.Epoch == 0
	}
	return !slices.ContainsFunc(c.Names, func(n *fsmpb.CallName) bool { return n.Epoch != 0 })
}

// hasRivalHold reports whether a device has put another call on hold in the same instant, and not before
// this one. Facts that have waited are applied in one instant, and a snapshot shows no order at all.
func hasRivalHold(s *state.Data, d *fsmpb.Device, c *fsmpb.Call) bool {
	own := state.ConnOf(c, d.Id)
	return slices.ContainsFunc(s.CallsBeside(d, c), func(id uint64) bool {
		x := state.ConnOf(s.Calls.At(id), d.Id)
		return id != c.Id && x.GetState() == fsmpb.ConnectionState_HOLD && x.SinceMs == own.GetSinceMs() && x.Ordinal >= own.GetOrdinal()
	})
}

// wasJustHeld reports whether a device's monitor has reported the hold of a call within the copy window, and
// the model has applied all its events since.
func wasJustHeld(s *state.Data, d *fsmpb.Device, c *fsmpb.Call) bool {
	epoch, x := s.EpochOf(d.Switch), state.ConnOf(c, d.Id)
	if x.GetState() != fsmpb.ConnectionState_HOLD || d.DeferredEpoch == epoch && d.DeferredOrdinal > x.Ordinal {
		return false
	}
	return slices.ContainsFunc(c.Recent, func(tr *fsmpb.Transition) bool {
		isRecent := tr.Epoch == epoch && s.TimeMS-tr.TimeMs <= s.Settings.TwinMs
		return isRecent && tr.Type == fsmpb.EventType_HELD && tr.Device == d.Id && len(tr.Seen) > 0
	})
}
