package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// GapsChanged derives a journal's outages: they are its switch's gaps within its coverage.
func (t *Journals) GapsChanged(sw string) {
	j, l := t.Journals.At(sw), t.GapLists.At(sw)
	if j == nil || l == nil {
		return
	}
	j = copyJournal(j)
	j.Outages = slices.DeleteFunc(slices.Clone(l.Gaps), func(g *fsmpb.Outage) bool { return g.ToMs != 0 && g.ToMs <= j.CoveredMs })
	t.tables.Journals.Put(j)
}

// beginWithFirstLink has a journal that has waited for its switch's first link begin with that link.
func (t *Journals) beginWithFirstLink(sw string) {
	j, l := t.Journals.At(sw), t.GapLists.At(sw)
	if len(l.GetGaps()) == 0 || l.Change != nil {
		return
	}
	wait := l.Gaps[len(l.Gaps)-1]
	if !wait.Provisional {
		return
	}
	hasRecords := j.CoveredMs < wait.FromMs || j.Events.Last+j.Ended.Last > 0
	if !hasRecords {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.CoveredMs = t.Now().WallMS })
	}
	t.gaps.EndFirstWait(sw, hasRecords)
}

// restoreOutages lists the outages of a backup that precede a journal's own coverage, which began at ownMS.
func (t *Journals) restoreOutages(sw string, c *fsmpb.RestoredCoverage, ownMS int64) {
	var saved []*fsmpb.Outage
	for _, o := range c.Outages {
		o = proto.CloneOf(o)
		o.ToMs = min(cmp.Or(o.ToMs, ownMS), ownMS)
		saved = append(saved, o)
	}
	t.gaps.Restore(sw, saved, &fsmpb.Outage{FromMs: c.ToMs, ToMs: ownMS})
}

// timeOf returns the time up to which a feed record counts its call's durations. A call that has
// vanished in a gap is only known to have lasted until the gap was noticed, or the cluster stopped.
func timeOf(s *state.Data, calls store, x *fsmpb.Record) state.Instant {
	at, ch := state.InstantOf(x), changeOf(x)
	vanished := ch.GetCause() == callmodel.CauseTerminated
	switch {
	case ch.GetCourse().GetUnseen(), vanished && ch.Type == fsmpb.EventType_CALL_CLEARED: // these can follow the resync
		return beforeLastGap(s, x.Switch, at)
	case vanished, x.GetUnsynced() != nil && calls.get(x.GetUnsynced().Call) != nil:
		return beforeOpenGap(s, x.Switch, at)
	}
	return at
}

// beforeLastGap limits a time to the start of the last gap before it.
func beforeLastGap(s *state.Data, sw string, at state.Instant) state.Instant {
	if s.Level < state.LevelGapList {
		return beforeLastOutage(s, sw, at)
	}
	return beforeGap(s, sw, lastGapAt(s, sw, at), at)
}

// beforeOpenGap limits a time to the start of the gap that contains it.
func beforeOpenGap(s *state.Data, sw string, at state.Instant) state.Instant {
	if s.Level < state.LevelGapList {
		return beforeOpenOutage(s, sw, at)
	}
	g := lastGapAt(s, sw, at)
	if g.GetToMs() != 0 && g.ToMs < at.WallMS {
		g = nil
	}
	if g == nil && !s.LinkUp(sw) { // its gap opens a second later
		g = s.GapLists.At(sw).GetChange()
	}
	return beforeGap(s, sw, g, at)
}

// lastGapAt returns the last gap that began before a time, or nil.
func lastGapAt(s *state.Data, sw string, at state.Instant) (last *fsmpb.Outage) {
	for _, g := range s.GapLists.At(sw).GetGaps() {
		if g.FromMs <= at.WallMS {
			last = g
		}
	}
	return last
}

// beforeGap limits a time to the start of a gap, which may be nil. Unless that is open, a later loss of a
// server takes its place.
func beforeGap(s *state.Data, sw string, g *fsmpb.Outage, at state.Instant) state.Instant {
	untilMS := g.GetSeenUntilMs()
	for _, server := range s.Switches.At(sw).GetServers() {
		if g == nil || g.ToMs != 0 {
			untilMS = max(untilMS, server.LostMs)
		}
	}
	if untilMS != 0 {
		at.WallMS = min(at.WallMS, untilMS+at.SteppedMS)
	}
	return at
}
