package gaps

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// legacyBlame is blameFor below state.LevelAuditGaps. It charges the audited takeover with every loss that has
// no explanation.
func (t *Lists) legacyBlame(l list, fault *fsmpb.Outage) blame {
	b := blame{change: l.Change}
	if !t.isAuditRecent(l) || !isUnexplained(fault) {
		return b
	}
	g := proto.CloneOf(l.Audited)
	g.ToMs, g.SeenUntilMs = 0, fault.SeenUntilMs
	g.Detail = foundByAudit
	g.FromMs = min(g.FromMs, fault.FromMs)
	b.audit = g
	return b
}
