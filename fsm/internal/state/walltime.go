package state

import (
	"slices"
	"sort"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Log time governs deadlines, and stands still while there is no leader. Users see wall time, which
// follows from log time by replicated offsets: see fsmpb.ClockOffset. Below LevelWallTime all offsets
// are zero.
const (
	// maxDriftMS is how far the leader's wall clock may differ before the offset changes.
	maxDriftMS = 200
	// maxOffsets bounds the history. Earlier log times are converted by its oldest offset.
	maxOffsets = 256
)

// Instant is a time as users see it.
type Instant struct {
	WallMS    int64
	SteppedMS int64 // the sum of the wall clock's steps until then
}

// Since is the time that has passed since an earlier instant, whatever the wall clock did meanwhile.
func (i Instant) Since(earlier Instant) (ms int64) {
	return i.WallMS - i.SteppedMS - (earlier.WallMS - earlier.SteppedMS)
}

// InstantOf returns the time of a record's change.
func InstantOf(r *fsmpb.Record) Instant { return Instant{r.TimeMs + r.WallOffsetMs, r.SteppedMs} }

// ClockOffset returns the present offset; nil if it has always been zero.
func (s *Data) ClockOffset() *fsmpb.ClockOffset {
	if all := s.WallClock.GetOffsets(); len(all) > 0 {
		return all[len(all)-1]
	}
	return nil
}

// offsetAt returns the offset that applies to a log time; nil if it is zero.
func (s *Data) offsetAt(logMS int64) *fsmpb.ClockOffset {
	all := s.WallClock.GetOffsets()
	if len(all) == 0 {
		return nil
	}
	later := sort.Search(len(all), func(i int) bool { return all[i].FromMs > logMS })
	if later == 0 && len(all) < maxOffsets {
		return nil
	}
	return all[max(later-1, 0)]
}

// WallMS converts a log time to wall time. Zero, which means none, stays.
func (s *Data) WallMS(logMS int64) int64 {
	if logMS == 0 {
		return 0
	}
	o := s.offsetAt(logMS)
	return logMS + o.GetPausedMs() + o.GetSteppedMs()
}

// SteadyMS converts the present or a future log time to steady time, which goes on during an outage.
func (s *Data) SteadyMS(logMS int64) int64 { return logMS + s.ClockOffset().GetPausedMs() }

// BeforePauses converts a log time to steady time. It then goes back to the last entry before each pause of
// log time that ended at most withinMS earlier, and reports whether there was one.
func (s *Data) BeforePauses(logMS, withinMS int64) (steadyMS int64, paused bool) {
	steadyMS = logMS + s.offsetAt(logMS).GetPausedMs()
	for _, o := range slices.Backward(s.WallClock.GetOffsets()) {
		earlierMS := s.offsetAt(o.FromMs - 1).GetPausedMs()
		if o.FromMs > logMS || o.PausedMs <= earlierMS {
			continue
		}
		if o.FromMs+o.PausedMs < steadyMS-withinMS {
			break
		}
		steadyMS, paused = o.FromMs-1+earlierMS, true
	}
	return steadyMS, paused
}

// Now is the time of the present change: the receipt of the fact that is being applied, or else the
// time of the entry.
func (t *Txn) Now() Instant {
	o := t.ClockOffset()
	steady := t.TimeMS + o.GetPausedMs()
	if t.ReceivedMS > 0 && t.Level >= LevelWallTime {
		steady = min(steady, t.ReceivedMS)
	}
	return Instant{steady + o.GetSteppedMs(), o.GetSteppedMs()}
}

// NoteReceipt sets ReceivedMS and SilentMS for a fact, which may be nil.
func (t *Txn) NoteReceipt(f *fsmpb.Fact) {
	t.ReceivedMS, t.SilentMS = f.GetReceivedMs(), 0
	if t.Level >= LevelSilenceIsNoLag {
		t.SilentMS = max(0, f.GetSilentMs())
	}
}

// ReceiptMS is the log time at which the link received the fact that is being applied, or else the time
// of the entry. A slow failover or disk delays a copy's commit, which must not count as its monitor's lag.
// Nor must a silence of the link, so a fact that has waited for its end gets the time of its start.
func (t *Txn) ReceiptMS() int64 {
	if t.Level < LevelLagAtReceipt || t.ReceivedMS <= 0 {
		return t.TimeMS
	}
	received, latest := t.ReceivedMS-t.SilentMS, t.TimeMS
	for _, o := range slices.Backward(t.WallClock.GetOffsets()) {
		if logMS := received - o.PausedMs; logMS >= o.FromMs {
			return min(latest, logMS)
		}
		latest = min(latest, o.FromMs)
	}
	return min(latest, received)
}

// InCopyWindow reports whether the present fact came soon enough to copy a change of some log time.
func (t *Txn) InCopyWindow(changeMS int64) bool { return t.ReceiptMS()-changeMS <= t.Settings.TwinMs }

// awaitWallTime notes that a term begins after an entry of some log time.
func (s *Data) awaitWallTime(previousMS int64) {
	if s.Level >= LevelWallTime && s.WallClock.GetUndatedFromMs() == 0 {
		s.WallClock = &fsmpb.WallClock{Offsets: s.WallClock.GetOffsets(), UndatedFromMs: min(previousMS+1, s.TimeMS)}
	}
}

// FollowWallClock takes the leader's wall time of the entry that has just begun; 0 is none.
//
// A leader's log time runs with its boot-time clock, so a drift within a term is a step of the wall
// clock. Between terms only the wall clocks show how much time has passed.
func (t *Txn) FollowWallClock(wallMS int64) {
	if t.Level < LevelWallTime || wallMS <= 0 || wallMS > maxTimeMS {
		return
	}
	undated, o := t.WallClock.GetUndatedFromMs(), t.ClockOffset()
	if undated != 0 {
		t.WallClock = &fsmpb.WallClock{Offsets: t.WallClock.Offsets}
	}
	steady := t.TimeMS + o.GetPausedMs()
	switch drift := wallMS - steady - o.GetSteppedMs(); {
	case -maxDriftMS <= drift && drift <= maxDriftMS:
	case undated == 0:
		t.shiftOffset(t.TimeMS, 0, drift)
	default:
		previous := undated - 1 + t.offsetAt(undated-1).GetPausedMs()
		paused := max(drift, previous-steady) // steady time never goes back
		t.shiftOffset(undated, paused, drift-paused)
	}
}

// shiftOffset changes the offset from a log time on.
func (s *Data) shiftOffset(fromMS, pausedMS, steppedMS int64) {
	o, all := s.ClockOffset(), s.WallClock.GetOffsets()
	next := &fsmpb.ClockOffset{FromMs: max(fromMS, o.GetFromMs()), PausedMs: o.GetPausedMs() + pausedMS, SteppedMs: o.GetSteppedMs() + steppedMS}
	kept := slices.Clip(all[max(len(all)+1-maxOffsets, 0):]) // views share the list
	s.WallClock = &fsmpb.WallClock{Offsets: append(kept, next), UndatedFromMs: s.WallClock.GetUndatedFromMs()}
}
