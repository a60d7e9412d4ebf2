package standbyproof

import (
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/placement"
)

// eventIDs is the proof for a switch that sends every event to every connection, with the same ID.
// The driver redelivers those that the Raft log lacks, but has none from before its connection
// opened. So the connection must have overlapped the active link.
type eventIDs struct {
	redelivery
	keeper driver.Buffer
	opened time.Time
	// claimed is true once the connection has been the active link.
	claimed atomic.Bool
}

func newEventIDs(l Link) Continuity {
	keeper := l.Conn.Capabilities().Buffer
	if keeper == nil {
		return nil
	}
	return &eventIDs{redelivery: redelivery{l}, keeper: keeper, opened: time.Now()}
}

func (*eventIDs) Traits() Traits { return Traits{Probed: true, CostlyProbes: true, KeepsEvents: true} }

func (e *eventIDs) hasOverlapped() bool { return e.claimed.Load() || e.keeper.Overlapped() }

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

func (e *eventIDs) NeedsOverlap() bool { return !e.hasOverlapped() }

func (e *eventIDs) Unsettled() bool { return e.NeedsOverlap() }

// MayLose ignores an offered switchover, because the previous link may be silent.
func (e *eventIDs) MayLose(*fsm.State, Claim, placement.Path) bool { return !e.hasOverlapped() }

func (e *eventIDs) Open(before *fsm.State, _ Claim) (o Opening) {
	sw, _ := before.Switch(e.link.Switch)
	reason := e.reasonOfGap(sw)
	e.claimed.Store(true)
	if reason == "" {
		return o
	}
	o.Gaps = wantedMonitors(before, e.link.Switch)
	if !e.link.Conn.Capabilities().ReportsGaps {
		o.Backlog = []*fsmpb.Fact{driver.GapFact("", reason)}
	}
	return o
}

// reasonOfGap returns why a claim leaves a gap, or "".
func (e *eventIDs) reasonOfGap(sw *fsm.Switch) string {
	switch {
	case sw.GetEpoch() == 0:
	case !e.hasOverlapped():
		return "no standby connection overlapped the last active link"
	case sw.Lingered: // the backlog's events for those calls have no effect any more
		return "the calls were cleared while the switch had no link"
	}
	return ""
}
