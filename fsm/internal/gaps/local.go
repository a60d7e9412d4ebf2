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
	t.edit(sw, func(l list) { l.addLocal(g) })
}

// addLocal keeps one gap for each snapshot, and drops the oldest beyond maxGaps.
func (l list) addLocal(g *fsmpb.Outage) {
	kept := l.Local
	if n := len(kept) - 1; n >= 0 && kept[n].Detail == g.Detail && kept[n].ToMs == g.ToMs {
		g.FromMs = min(g.FromMs, kept[n].FromMs)
		kept = kept[:n]
	}
	kept = kept[max(0, len(kept)+1-maxGaps):]
	l.Local = append(slices.Clone(kept), g)
}
