package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// From state.LevelShownRecords on, a softswitch's record states only what the switch has shown.

// dialplanDevice is a driver's party for an application without a number, such as a feature code's prompt.
const dialplanDevice = "dialplan"

// isDialplan reports whether a party is such an application. Its answer shows neither a person nor a mailbox.
func (r record) isDialplan(device string) bool {
	return device == dialplanDevice && r.s.RecordsOnlyShown(r.Switch)
}

// hasReachedMailbox reports whether a mailbox has the call. A dial's failure can be reported after that.
func (r record) hasReachedMailbox() bool {
	return r.Outcome == fsmpb.CallRecord_VOICEMAIL && r.s.RecordsOnlyShown(r.Switch)
}

// isUnseen reports whether a change clears a call that was lost in a restart of its switch.
func (r record) isUnseen(ch *fsmpb.CallChange) bool {
	return ch.Course.GetUnseen() && r.s.RecordsOnlyShown(r.Switch)
}

// returnToQueue ends the talk of an earlier visit, so that a new one can begin. Asterisk can report the
// agent's transfer only after the caller is back in the queue.
func (r record) returnToQueue(queue string) {
	if r.s.RecordsOnlyShown(r.Switch) {
		r.editVisits(func(v *fsmpb.Visit) bool { return v.Talking && v.Queue == queue }, func(v *fsmpb.Visit) { v.Talking = false })
	}
}

// confirmHangUp checks HungUpBy against the driver's list. Until then it is only the party that was
// cleared first, and a switch can report the two ends of a call in either order.
func (r record) confirmHangUp(shown *fsmpb.HangUps) {
	if shown == nil || slices.Contains(shown.Devices, r.HungUpBy) {
		return
	}
	first := r.party(r.HungUpBy)
	for _, device := range shown.Devices {
		if first != nil && r.party(device).GetLeft() >= first.Left {
			r.HungUpBy = device
			return
		}
	}
	r.HangUpUnknown = true
}

// timeOf returns the time up to which a feed record counts its call's durations. A call that has
// disappeared in an outage is only known to have lasted until the outage began.
func (t *Journals) timeOf(x *fsmpb.Record) state.Instant {
	at, ch := state.InstantOf(x), changeOf(x)
	vanished := ch.GetCause() == callmodel.CauseTerminated
	switch {
	case ch.GetCourse().GetUnseen(), vanished && ch.Type == fsmpb.EventType_CALL_CLEARED: // these can follow the resync
		return t.beforeLastOutage(x.Switch, at)
	case vanished, x.GetUnsynced() != nil && t.get(x.GetUnsynced().Call) != nil:
		return t.beforeOpenOutage(x.Switch, at)
	}
	return at
}

// beforeLastOutage limits a time to the start of a softswitch's last outage.
func (t *Journals) beforeLastOutage(sw string, at state.Instant) state.Instant {
	if until := t.Journals.At(sw).GetSeenUntilMs(); until != 0 {
		at.WallMS = min(at.WallMS, until+at.SteppedMS)
	}
	return at
}

// beforeOpenOutage is beforeLastOutage while that outage lasts, or the loss of a server.
func (t *Journals) beforeOpenOutage(sw string, at state.Instant) state.Instant {
	isLost := func(s *fsmpb.Server) bool { return s.LostMs != 0 }
	j := t.Journals.At(sw)
	if j == nil || openOutageOf(j) == nil && !slices.ContainsFunc(t.Switches.At(sw).GetServers(), isLost) {
		return at
	}
	return t.beforeLastOutage(sw, at)
}

// noticedMS returns the steady time for Journal.SeenUntilMs; 0 if a switch's records do not use it.
func (t *Journals) noticedMS(sw string) int64 {
	if !t.RecordsOnlyShown(sw) {
		return 0
	}
	for _, s := range t.Switches.At(sw).Servers {
		if s.Reachable && s.LostMs != 0 { // its gap is reported when it returns
			return s.LostMs
		}
	}
	return t.SteadyMS(t.TimeMS)
}

// noteLostServer makes the loss of a server the last outage of its switch, if a fact reports one.
func (t *Journals) noteLostServer(sw string, f *fsmpb.Fact) {
	r := f.GetServerReport()
	if r == nil || r.Kind != fsmpb.ServerReport_LOST || !t.HasJournal(sw) {
		return
	}
	lostMS := state.ServerNamed(t.Switches.At(sw), f.Server).GetLostMs()
	t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { j.SeenUntilMs = max(j.SeenUntilMs, lostMS) })
}
