package status

import (
	"cmp"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	// gapCounted is how long after its end the verdict counts a gap.
	gapCounted = 24 * time.Hour
	// gapIsNew is how long after its end a gap can still raise its alarm. An older one's alarm may have left the history.
	gapIsNew = 10 * time.Minute
	// gapShown is how long after its end a gap with an alarm remains a finding.
	gapShown = 30 * time.Second
)

// judgeGaps decides whether events were lost.
func (s *snapshot) judgeGaps(r *apipb.StatusResponse) {
	for sw := range s.state.Switches() {
		r.Verdict.RecentGaps += uint32(RecentGaps(s.state, sw.Name, s.nowMS))
	}
}

// RecentGaps counts a switch's confirmed gaps in the 24 hours before a log time, without the local ones.
func RecentGaps(v *fsm.State, sw string, nowMS int64) int {
	return len(confirmedGaps(v, sw, v.WallMS(nowMS), gapCounted))
}

// confirmedGaps lists those that reach into a period before a wall time, oldest first.
func confirmedGaps(v *fsm.State, sw string, wallMS int64, period time.Duration) (gaps []*fsmpb.Outage) {
	for _, g := range v.Gaps(sw) {
		if !g.Provisional && (g.ToMs == 0 || wallMS-g.ToMs < period.Milliseconds()) {
			gaps = append(gaps, g)
		}
	}
	return gaps
}

// lostEvents reports one gap of each switch at a time, so that each gets its own alarm.
func lostEvents(s *snapshot) (found findings) {
	for sw := range s.state.Switches() {
		f := cmp.Or(s.unreportedGap(sw.Name), s.reportedGap(sw.Name))
		if f != nil {
			found = append(found, f)
		}
	}
	return found
}

// unreportedGap returns the oldest new gap without an alarm, or nil. One that ended before the observer's
// start is not new: it can come from a backup, or from a release without this alarm.
func (s *snapshot) unreportedGap(sw string) *apipb.Finding {
	for _, g := range confirmedGaps(s.state, sw, s.wallMS(), min(gapIsNew, s.observer.Uptime)) {
		f := gapFinding(sw, g)
		if s.alarmOfIncident(f) == nil {
			return f
		}
	}
	return nil
}

// reportedGap returns the gap of a switch's active alarm while it is still shown, or nil.
func (s *snapshot) reportedGap(sw string) *apipb.Finding {
	for _, g := range confirmedGaps(s.state, sw, s.wallMS(), gapShown) {
		f := gapFinding(sw, g)
		if a := s.alarmOfIncident(f); a != nil && a.ClearedMs == 0 {
			return f
		}
	}
	return nil
}

// gapFinding names a gap by its start, which never moves. Nodes compare the text with that of stored alarms.
func gapFinding(sw string, g *fsmpb.Outage) *apipb.Finding {
	began := time.UnixMilli(g.FromMs).UTC().Format("2006-01-02 15:04:05.000 MST")
	return finding.EventsLost.New(finding.Degraded, sw, "linkctl gaps shows its length and cause",
		"events of switch %s may have been lost in a gap that began at %s", sw, began)
}

// alarmOfIncident returns the active or cleared alarm that a finding has raised, or nil.
func (s *snapshot) alarmOfIncident(f *apipb.Finding) *fsm.Alarm {
	for a := range s.state.Alarms() {
		if a.Name == f.Name && a.Text == f.Text {
			return a
		}
	}
	return nil
}
