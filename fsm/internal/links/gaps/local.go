package gaps

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A stuck call has lost only its end, which ConnectionCleared has replaced. Its gap is local. Local gaps have
// their own list, so they never shorten, absorb or displace another gap, and no journal has them.

// StuckCall lists a local gap of a device, from the log time of a stuck connection's last change.
func (t *Lists) StuckCall(sw, device string, sinceMS int64) {
	g := &fsmpb.Outage{
		FromMs: min(t.WallMS(sinceMS), t.nowMS()-1), ToMs: t.nowMS(),
		Cause: causeEvents, Detail: truncate("stuck call at device " + device), Devices: 1,
	}
	t.edit(sw, func(l list) {
		if n := len(l.Local) - 1; n >= 0 && l.Local[n].Detail == g.Detail && l.Local[n].ToMs == g.ToMs { // of the same snapshot
			g.FromMs = min(g.FromMs, l.Local[n].FromMs)
			l.Local = l.Local[:n]
		}
		l.addLocal(g)
	})
}

// addLocal appends a gap, and drops the oldest beyond maxGaps.
func (l list) addLocal(g *fsmpb.Outage) {
	kept := l.Local[max(0, len(l.Local)+1-maxGaps):]
	l.Local = append(slices.Clone(kept), g)
}
