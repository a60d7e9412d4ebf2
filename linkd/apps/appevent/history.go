package appevent

import (
	"math"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// MayResume reports whether the journal's entries after a number are within the viewer's history.
func (w Viewer) MayResume(v *fsm.State, number uint64) bool {
	if w.HistoryFromMS == 0 {
		return true
	}
	for x := range v.JournalAfter(w.Switch, number) {
		return fsm.EventOf(x).TimeMs >= w.HistoryFromMS
	}
	return true
}

// leftBeforeHistory reports whether the viewer's DNs had left a call before its history begins. last is
// the sequence number of the event at which they left.
func (w Viewer) leftBeforeHistory(v *fsm.State, c *fsmpb.CallRecord, last uint32) bool {
	switch {
	case c.BeganMs >= w.HistoryFromMS, last == math.MaxUint32 && !c.Ended:
		return false
	case c.ChangedMs < w.HistoryFromMS:
		return true
	case last >= c.Sequence:
		return false
	}
	// The call was under way then, and only its events have the time at which a party left.
	for x := range v.JournalAfter(w.Switch, max(c.FirstEvent, 1)-1) {
		if e := fsm.EventOf(x); e.Call.GetId() == c.Id && e.Call.Sequence >= last {
			return e.Call.Sequence > last || e.TimeMs < w.HistoryFromMS
		}
	}
	return true // the journal has dropped that event
}
