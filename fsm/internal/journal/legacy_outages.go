package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below state.LevelGapList, only a journal lists its outages.
//
// An outage opens when the switch is reported down or events are reported missing, and closes when the
// resync is complete. A loss is noticed late, so the outage counts from the last event before it. A
// failover that loses no event opens none.

// maxOutages bounds a journal's list. Beyond it the oldest outages merge, so that none is forgotten.
const maxOutages = 64

func (t *Journals) keepsOutages() bool {
	return t.Level >= state.LevelOutages && t.Level < state.LevelGapList
}

// openOutageOf returns the outage that lasts, or nil.
func openOutageOf(j *fsmpb.Journal) *fsmpb.Outage {
	if n := len(j.Outages); n > 0 && j.Outages[n-1].ToMs == 0 {
		return j.Outages[n-1]
	}
	return nil
}

// lastEventMS is the wall time up to which a journal is known to have received the switch's events.
func (t *Journals) lastEventMS(j *fsmpb.Journal) int64 {
	ms := j.CoveredMs
	if x, ok := t.JournalEntries.Get(j.Switch, j.Events.Last); ok {
		ms = EventOf(x).TimeMs
	}
	return min(ms, t.Now().WallMS)
}

// noteLinkChange notes from when an outage would count. A journal that has waited for its first link
// begins with that link instead.
func (t *Journals) noteLinkChange(sw string) {
	if !t.keepsOutages() {
		return
	}
	t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) {
		if o := openOutageOf(j); o != nil && o.FromMs == j.CoveredMs && j.Events.Last+j.Ended.Last == 0 {
			j.CoveredMs, j.Outages = t.Now().WallMS, nil
		}
		j.LinkChangedMs = cmp.Or(j.LinkChangedMs, t.noticedMS(sw))
		j.UnsureFromMs = cmp.Or(j.UnsureFromMs, t.lastEventMS(j))
	})
}

func (t *Journals) openOutage(sw string) {
	j := t.Journals.At(sw)
	if !t.keepsOutages() || openOutageOf(j) != nil {
		return
	}
	t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
		j.SeenUntilMs = cmp.Or(j.LinkChangedMs, t.noticedMS(sw))
		addOutages(j, &fsmpb.Outage{FromMs: cmp.Or(j.UnsureFromMs, t.lastEventMS(j))})
	})
}

// closeOutage notes that the journal receives all events again.
func (t *Journals) closeOutage(sw string) {
	j := t.Journals.At(sw)
	if !t.keepsOutages() || j == nil || !t.LinkUp(sw) {
		return
	}
	t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
		j.UnsureFromMs, j.LinkChangedMs = 0, 0
		if o := openOutageOf(j); o != nil {
			o.ToMs = max(t.Now().WallMS, o.FromMs+1)
		}
	})
}

// addOutages merges outages into a journal that the caller owns, and drops those before its coverage.
func addOutages(j *fsmpb.Journal, more ...*fsmpb.Outage) {
	all := slices.Concat(j.Outages, more)
	slices.SortStableFunc(all, func(a, b *fsmpb.Outage) int { return cmp.Compare(a.FromMs, b.FromMs) })
	end := func(o *fsmpb.Outage) int64 { return cmp.Or(o.ToMs, 1<<63-1) }
	var merged []*fsmpb.Outage
	for _, o := range all {
		switch n := len(merged); {
		case end(o) <= j.CoveredMs:
		case n == 0 || o.FromMs > end(merged[n-1]):
			merged = append(merged, &fsmpb.Outage{FromMs: o.FromMs, ToMs: o.ToMs})
		case end(o) > end(merged[n-1]):
			merged[n-1].ToMs = o.ToMs
		}
	}
	if extra := len(merged) - maxOutages; extra > 0 {
		merged[extra].FromMs = merged[0].FromMs
		merged = merged[extra:]
	}
	j.Outages = merged
}

// beforeLastOutage limits a time to the start of a softswitch's last outage.
func beforeLastOutage(s *state.Data, sw string, at state.Instant) state.Instant {
	if until := s.Journals.At(sw).GetSeenUntilMs(); until != 0 {
		at.WallMS = min(at.WallMS, until+at.SteppedMS)
	}
	return at
}

// beforeOpenOutage is beforeLastOutage while that outage lasts, or the loss of a server.
func beforeOpenOutage(s *state.Data, sw string, at state.Instant) state.Instant {
	isLost := func(x *fsmpb.Server) bool { return x.LostMs != 0 }
	j := s.Journals.At(sw)
	if j == nil || openOutageOf(j) == nil && !slices.ContainsFunc(s.Switches.At(sw).GetServers(), isLost) {
		return at
	}
	return beforeLastOutage(s, sw, at)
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
	if r == nil || r.Kind != fsmpb.ServerReport_LOST || !t.HasJournal(sw) || t.Level >= state.LevelGapList {
		return
	}
	lostMS := state.ServerNamed(t.Switches.At(sw), f.Server).GetLostMs()
	t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { j.SeenUntilMs = max(j.SeenUntilMs, lostMS) })
}

// addServerOutage follows a server's report.
func (t *Journals) addServerOutage(sw string, f *fsmpb.Fact) {
	s, now := state.ServerNamed(t.Switches.At(sw), f.Server), t.Now()
	if f.GetServerReport().Kind == fsmpb.ServerReport_JOINED && s.GetGap() && s.LostMs != 0 { // it may have had calls meanwhile
		outage := &fsmpb.Outage{FromMs: min(s.LostMs+now.SteppedMS, now.WallMS), ToMs: now.WallMS}
		t.tables.Journals.Edit(t.Journals.At(sw), func(j *fsmpb.Journal) { addOutages(j, outage) })
	}
}

// addRestoredOutages is restoreOutages for a journal that the caller owns.
func addRestoredOutages(j *fsmpb.Journal, c *fsmpb.RestoredCoverage, own int64) {
	var missed []*fsmpb.Outage
	for _, o := range append(slices.Clone(c.Outages), &fsmpb.Outage{FromMs: c.ToMs}) {
		if o.FromMs < own {
			missed = append(missed, &fsmpb.Outage{FromMs: o.FromMs, ToMs: min(cmp.Or(o.ToMs, own), own)})
		}
	}
	addOutages(j, missed...)
}
