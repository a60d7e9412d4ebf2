package gaps

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Only the resync shows whether a change of leader or link has lost events. Until its end, GapList.Change
// holds the gap that a loss would open. A switch that stays without a link has that gap at once, as a
// provisional one.

// NewTerm begins a change of each switch. previousMS is the log time of the last entry before the term.
func (t *Lists) NewTerm(previousMS int64) {
	if t.Level < state.LevelGapList {
		return
	}
	for s := range t.Switches.Values() {
		if s.Epoch == 0 {
			continue
		}
		t.edit(s.Name, func(l list) {
			if !t.isChanging(l) {
				l.Change = &fsmpb.Outage{SeenUntilMs: t.SteadyMS(previousMS)}
			}
			l.Change.Cause = CauseFailover
			l.Change.FirstTerm = cmp.Or(l.Change.FirstTerm, t.Term)
		})
	}
}

// LinkLost precedes the end of a switch's active link.
func (t *Lists) LinkLost(sw, reason string) {
	if t.Level < state.LevelGapList {
		return
	}
	t.edit(sw, func(l list) {
		t.beginChange(l, causeNoLink)
		l.Change.Detail = cmp.Or(l.Change.Detail, truncate(reason))
	})
}

// LinkClaimed precedes the claim of a switch's link.
func (t *Lists) LinkClaimed(sw string) {
	if t.Level < state.LevelGapList {
		return
	}
	t.edit(sw, func(l list) {
		if t.EpochOf(sw) == 0 {
			l.SinceMs = t.nowMS()
			l.close(t.nowMS())
			return
		}
		if l.Trust == fsmpb.GapList_TRUSTED {
			l.Trust = fsmpb.GapList_UNDECIDED
		}
		t.beginChange(l, causeNewLink)
		if t.Demand(sw).Count == 0 { // no monitor could show that the link has all events
			l.confirm()
		}
		t.awaitResync(l)
		l.Awaited += 2 * t.allDevices(l) // the claim voids their monitors and snapshots
	})
}

// isChanging reports whether a further change continues the present one, because no link has worked since.
func (t *Lists) isChanging(l list) bool {
	return l.Change != nil && (l.Change.FromMs == 0 || !t.Switches.At(l.Switch).Ready)
}

// beginChange fixes the start of the gap that a change would open, unless an unfinished change has.
func (t *Lists) beginChange(l list, cause string) {
	if !t.isChanging(l) {
		l.Change = &fsmpb.Outage{Cause: cause, SeenUntilMs: t.SteadyMS(t.TimeMS)}
	}
	if l.Change.FromMs != 0 {
		return
	}
	steppedMS := t.Now().SteppedMS
	l.Change.FromMs = t.workedUntilMS(l.Switch, l.Change.SeenUntilMs+steppedMS)
	l.Change.SeenUntilMs = max(l.Change.SeenUntilMs, l.Change.FromMs-steppedMS) // a former leader reads on
}

// NoLink opens a provisional gap of a switch that has no link.
func (t *Lists) NoLink(sw string) {
	if t.Level < state.LevelGapList || t.Switches.At(sw) == nil || t.Reachable(sw) {
		return
	}
	t.edit(sw, func(l list) {
		switch {
		case l.isOpen():
		case t.EpochOf(sw) == 0:
			l.open(&fsmpb.Outage{FromMs: t.nowMS(), Cause: causeNoLink, Provisional: true}, t.nowMS())
		default:
			t.beginChange(l, causeNoLink)
			t.openChange(l)
			l.last().Provisional = true
			t.awaitResync(l)
		}
	})
}

// openChange opens the gap of the present change, unless a gap is open.
func (t *Lists) openChange(l list) {
	switch {
	case l.isOpen():
	case l.last().GetProvisional() && l.last().SeenUntilMs == l.Change.SeenUntilMs:
		l.last().ToMs = 0
	default:
		l.open(l.Change, t.nowMS())
	}
}

// openLossyChange is openChange for a change that has lost events. A CSTA link that has stopped its events still
// returns snapshots, so gaps of single devices can have begun and ended since. The change's gap includes their time.
func (t *Lists) openLossyChange(l list) {
	if t.Level < state.LevelOverlappedGaps || !state.SpeaksCSTA(t.Switches.At(l.Switch)) {
		t.openChange(l)
		return
	}
	t.reopenOverlapped(l)
	t.openChange(l)
	if l.Change.FromMs >= l.last().FromMs {
		return
	}
	before := &fsmpb.Outage{Cause: l.Change.Cause, Detail: l.Change.Detail, Devices: t.allDevices(l)}
	t.fillSince(l, l.Change.FromMs, before)
	for i, g := range l.Gaps {
		if t.understates(l, g) {
			l.Gaps[i] = proto.CloneOf(g)
			l.Gaps[i].Devices = before.Devices
		}
	}
}

// reopenOverlapped makes the last confirmed gap that of the change, if it understates the change's loss.
func (t *Lists) reopenOverlapped(l list) {
	confirmed := list{&fsmpb.GapList{Gaps: slices.Clone(l.Gaps)}}
	confirmed.withdraw()
	if !t.understates(l, confirmed.last()) {
		return
	}
	g := proto.CloneOf(confirmed.last())
	g.ToMs = 0
	g.Cause, g.Detail, g.SeenUntilMs = l.Change.Cause, l.Change.Detail, l.Change.SeenUntilMs
	l.Gaps = append(confirmed.Gaps[:len(confirmed.Gaps)-1], g)
}

// understates reports whether a gap, which may be nil, has ended within the change's gap and lacks some devices.
func (t *Lists) understates(l list, g *fsmpb.Outage) bool {
	endedWithin := g.GetToMs() > max(l.Change.FromMs, l.SinceMs) && g.ToMs <= t.nowMS()+1
	return endedWithin && g.Cause != causeRestore && g.Devices < t.allDevices(l)
}

// interrupt opens a gap of switches whose calls have changed without their events.
func (t *Lists) interrupt(switches iter.Seq[*fsmpb.Switch], cause string) {
	for s := range switches {
		if s.Epoch == 0 {
			continue
		}
		t.Distrust(s.Name)
		t.edit(s.Name, func(l list) {
			t.beginChange(l, cause)
			t.openChange(l)
			l.last().Cause = cause
			t.endAudit(l)
			l.confirm()
			t.awaitResync(l)
		})
	}
}

// EndFirstWait ends a journal's wait for its switch's first link. That time is a gap only if the journal has
// earlier records.
func (t *Lists) EndFirstWait(sw string, isGap bool) {
	t.edit(sw, func(l list) {
		if isGap {
			l.confirm()
		} else {
			l.withdraw()
		}
	})
}
