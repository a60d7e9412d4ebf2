package gaps

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// foundByAudit is the detail of a gap that reaches back to an audited takeover.
const foundByAudit = "found by the audit after the takeover"

// blame says to which incidents a loss belongs, besides its own fault. Each can be nil.
type blame struct {
	change *fsmpb.Outage // GapList.Change, whose failovers are charged with the loss
	audit  *fsmpb.Outage // the gap since the audited takeover
}

// blameFor attributes the first loss of a fact, which may be nil. It ends the audit if the loss is an outage.
func (t *Lists) blameFor(l list, first loss, fault *fsmpb.Outage, f *fsmpb.Fact) blame {
	if t.Level < state.LevelAuditGaps {
		return t.legacyBlame(l, fault)
	}
	inChange := l.Change.GetFromMs() != 0
	mayBeAudit := t.isAuditRecent(l) && isUnexplained(fault)
	if inChange { // the facts of the takeover itself show its own losses
		mayBeAudit = mayBeAudit && f.GetDeviceSnapshot() != nil && first.noted.Ready
	}
	switch {
	case mayBeAudit && first.isReport: // its gap was dated when it was found
		return blame{}
	case mayBeAudit:
		fromMS := min(l.Audited.FromMs, fault.FromMs)
		return blame{audit: &fsmpb.Outage{FromMs: fromMS, Cause: causeEvents, Detail: foundByAudit, SeenUntilMs: fault.SeenUntilMs}}
	case inChange, fault.Cause == causeSwitch:
		t.endAudit(l)
	}
	return blame{change: l.Change}
}

// isUnexplained reports whether a device has missed events for which its link gives no reason.
func isUnexplained(fault *fsmpb.Outage) bool { return fault.Cause == causeEvents && fault.Detail == "" }
