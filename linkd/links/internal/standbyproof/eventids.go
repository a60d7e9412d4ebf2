package standbyproof

import (
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/driver"
)

// eventIDs is the proof for a switch that sends every event to every connection, with the same ID.
// The driver redelivers those that the Raft log lacks, but has none from before its connection
// opened. So the connection must have overlapped the active link.
type eventIDs struct {
	redelivery
	keeper driver.Keeper
	opened time.Time
	// overlapped: the connection has been active or, below fsm.LevelNotes, was open while an active link worked.
	overlapped atomic.Bool
}

func newEventIDs(l Link) Continuity {
	keeper := l.Conn.Abilities().Keeper
	if keeper == nil {
		return nil
	}
	return &eventIDs{redelivery: redelivery{l}, keeper: keeper, opened: time.Now()}
}

func (*eventIDs) Traits() Traits { return Traits{Probed: true, CostlyProbes: true, KeepsEvents: true} }

func (e *eventIDs) hasOverlapped() bool { return e.overlapped.Load() || e.keeper.Overlapped() }

// lacksEvents reports whether events may be missing between the previous link and this connection.
func (e *eventIDs) lacksEvents(v *fsm.State, c Claim) bool {
	// An offered switchover proves nothing, as the old link may be silent. Older levels have no better proof.
	offered := c.HandedOver && v.Level() < fsm.LevelNotes
	return !e.hasOverlapped() && !offered
}

func (e *eventIDs) Describe(_ *fsm.State, p *placement.Path, needed bool) {
	if p.Standby = age(e.opened); needed {
		p.Overlapped = e.hasOverlapped()
		p.Gap, p.Uncommitted = !p.Overlapped, age(e.keeper.Uncommitted())
	}
}

func (e *eventIDs) Continues(*fsm.State) bool { return e.hasOverlapped() }

func (e *eventIDs) Covered(v *fsm.State) (int, bool) {
	if !e.hasOverlapped() {
		return 0, true
	}
	return e.redelivery.Covered(v)
}

func (e *eventIDs) Overlaps(time.Duration, time.Time) {
	if e.link.View().Level() < fsm.LevelNotes {
		e.overlapped.Store(true)
	}
}

func (e *eventIDs) NeedsOverlap() bool { return !e.hasOverlapped() }

func (e *eventIDs) Unsettled() bool { return e.NeedsOverlap() }

func (e *eventIDs) MayLose(v *fsm.State, c Claim, _ placement.Path) bool { return e.lacksEvents(v, c) }

func (e *eventIDs) Open(before *fsm.State, c Claim) (o Opening) {
	sw, _ := before.Switch(e.link.Switch)
	reason := e.reasonOfGap(before, sw, c)
	e.overlapped.Store(true)
	if reason == "" {
		return o
	}
	o.Gaps = wantedMonitors(before, e.link.Switch)
	if !e.link.Conn.Abilities().ReportsGaps && before.Level() >= fsm.LevelContinuity {
		o.Backlog = []*fsmpb.Fact{driver.MissedFact("", reason)}
	}
	return o
}

// reasonOfGap returns why a claim leaves a gap, or "".
func (e *eventIDs) reasonOfGap(before *fsm.State, sw *fsm.Switch, c Claim) string {
	switch {
	case sw.GetEpoch() == 0:
	case e.lacksEvents(before, c):
		return "no standby connection overlapped the last active link"
	case sw.Lingered: // the backlog's events for those calls have no effect any more
		return "the calls were cleared while the switch had no link"
	}
	return ""
}
