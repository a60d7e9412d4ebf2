package links

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// BeginEntry must be called before each entry.
func (t *Links) BeginEntry() { t.copied = nil }

// Accept counts a fact if it is the next one of its link's present epoch, and returns the link.
// Otherwise it returns nil. A fact that was already applied is a no-op, so that it can be proposed
// again safely. Result.ID is the ordinal of the last accepted fact.
func (t *Links) Accept(f *fsmpb.Fact) (*fsmpb.Link, state.Result) {
	l, ok := t.Links.Get(f.Link)
	if !ok {
		t.Counters.StaleFacts++
		return nil, state.Refuse(state.FactStale, "link", "fact %d of link %.40q: there is no such link", f.Ordinal, f.Link)
	}
	current := f.Epoch != 0 && f.Epoch == l.Epoch && f.Epoch == t.EpochOf(l.Switch)
	if !current || !l.Up {
		t.Counters.StaleFacts++
		return nil, state.Refuse(state.FactStale, "epoch", "fact %d of link %s: its epoch %d is over", f.Ordinal, l.Name, f.Epoch)
	}
	switch next := l.LastOrdinal + 1; {
	case f.Ordinal < next:
		t.Counters.StaleFacts++
		return nil, state.Result{ID: l.LastOrdinal, Again: true}
	case f.Ordinal > next:
		t.Counters.GapFacts++
		r := state.Refuse(state.OrdinalSkipped, "ordinal", "fact %d of link %s: the next one is %d", f.Ordinal, l.Name, next)
		r.ID = l.LastOrdinal
		return nil, r
	}
	if l != t.copied {
		l = state.CopyLink(l)
		t.copied = l
		t.table.Put(l)
	}
	l.LastOrdinal = f.Ordinal
	if t.Level >= state.LevelGapList && f.GetCall() != nil {
		t.noteEvent(l, f.Server)
	}
	t.Counters.Facts++
	return l, state.Result{ID: f.Ordinal}
}

// backdateLastEvent corrects the time of a link's last event, which is that of its receipt, if it came late.
func (t *Links) backdateLastEvent(l *fsmpb.Link, ageMS int64) *fsmpb.Link {
	if t.Level < state.LevelBacklogGaps || ageMS <= 0 {
		return l
	}
	return t.table.Edit(l, func(l *fsmpb.Link) { l.LastEventMs = min(l.LastEventMs, t.Now().WallMS-ageMS) })
}

// noteEvent dates the last event of the link that Accept has copied, or to the second that of a separate server.
func (t *Links) noteEvent(l *fsmpb.Link, server string) {
	nowMS := t.Now().WallMS
	if server == "" || server == l.Name {
		l.LastEventMs = nowMS
		return
	}
	if own, ok := t.Links.Get(server); ok && own.LastEventMs/state.Second != nowMS/state.Second {
		t.table.Edit(own, func(own *fsmpb.Link) { own.LastEventMs = nowMS })
	}
}

// Lost applies a link's report of a gap, at one device or at all.
func (t *Links) Lost(src *callmodel.Source, lost *fsmpb.EventsLost) {
	switch {
	case lost.Unrepaired && t.Level >= state.LevelContinuity:
		if d, _ := t.Device(src.Switch, lost.Device); d.GetEventsLost() {
			src.ReportUnrepairedGap(d, lost.Reason)
		}
	case lost.Device != "":
		id := t.DeviceID(src.Switch, lost.Device)
		if lost.Missed || src.TracksGaps() {
			src.MissEvents(id)
		}
		src.RequestSnapshots(id)
	case lost.Missed && t.Level >= state.LevelMissedEvents:
		src.ListGap("")
		for _, d := range slices.Collect(t.DevicesOf(src.Switch)) {
			src.MissEvents(d.Id)
		}
		t.eventsLost(src)
	case src.Ordinal == 1 && t.Level >= state.LevelGaps: // the claim has already made everything unverified
		src.ListGap("")
		t.EmitStatus(t.Switches.At(src.Switch), state.StatusMessagesLost, lost.Reason, "")
	default:
		t.eventsLost(src)
	}
}
