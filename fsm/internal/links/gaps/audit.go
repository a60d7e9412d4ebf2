package gaps

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A takeover's proof rests on assumptions about the switch. While it is trusted, the devices stay verified,
// and the leader audits them slowly. A loss or a lasting difference ends the trust, which makes the remaining
// devices unverified. Events that the audit finds missing may have been lost as early as the takeover.

// IsLossless reports whether a change is under way that has lost no event.
func (t *Lists) IsLossless(sw string) bool {
	l := list{t.GapLists.At(sw)}
	if l.GetTrust() == fsmpb.GapList_REFUTED {
		return false
	}
	return l.GetChange().GetFromMs() != 0 && (!l.isOpen() || l.last().Provisional)
}

// Trust begins the audit of a change for which IsLossless holds, or continues an unfinished one.
func (t *Lists) Trust(sw string) {
	if t.AllCompared(sw) {
		return
	}
	t.edit(sw, func(l list) {
		l.Trust = fsmpb.GapList_TRUSTED
		if !l.isAuditing() {
			l.Audited = proto.CloneOf(l.Change)
		}
		if l.Change.FirstTerm != 0 {
			l.Audited.FirstTerm = cmp.Or(l.Audited.FirstTerm, l.Change.FirstTerm)
			l.Audited.LastTerm = t.Term
		}
	})
}

// Distrust turns a switch's audit into a resync, which a further takeover does not slow down again.
func (t *Lists) Distrust(sw string) {
	stored, ok := t.GapLists.Get(sw)
	if ok && t.Level >= state.LevelTakeoverAudits && stored.Trust != fsmpb.GapList_REFUTED && !t.AllCompared(sw) {
		t.edit(sw, func(l list) { l.Trust = fsmpb.GapList_REFUTED })
	}
}

func (l list) isAuditing() bool { return l.GetAudited() != nil && l.Audited.ToMs == 0 }

// checkAudit notes the end of an audit, or of the resync that has replaced it.
func (t *Lists) checkAudit(sw string) {
	stored := list{t.GapLists.At(sw)}
	isPending := stored.isAuditing() || stored.GetTrust() == fsmpb.GapList_REFUTED
	if !isPending || !t.Switches.At(sw).Ready || !t.AllCompared(sw) {
		return
	}
	t.edit(sw, func(l list) {
		if l.isAuditing() {
			l.Audited.ToMs = t.nowMS()
		}
		if l.Trust == fsmpb.GapList_REFUTED {
			l.Trust = fsmpb.GapList_UNDECIDED
		}
	})
}

// isAuditRecent reports whether an audit is under way, or may still be confirming a difference.
func (t *Lists) isAuditRecent(l list) bool {
	return l.isAuditing() || l.Audited != nil && t.nowMS()-l.Audited.ToMs <= sameIncidentMS
}

// endAudit forgets the audited takeover after an outage, which explains all further differences.
func (t *Lists) endAudit(l list) {
	if t.Level >= state.LevelAuditGaps {
		l.Audited = nil
	}
}
