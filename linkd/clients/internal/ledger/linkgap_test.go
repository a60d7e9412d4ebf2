package ledger

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/internal/diagram"
)

// gapAccount is a world's own account of link gaps.
type gapAccount struct {
	open      bool      // a gap was read, and has not become a loss
	recurs    bool      // a later record repeats it
	resyncEnd uint64    // the resync's last record; 0 until it has ended
	reported  uint64    // the record that was read at the last report
	restarted time.Time // of the last monitor, while others may follow
}

func (w *world) readGap() {
	w.ledger.ReadGap(w.read)
	if w.read.Index > w.gap.reported {
		w.gap.open, w.gap.recurs = true, false
	}
}

func (w *world) restart(hasGap bool) {
	w.ledger.RestartMonitor(hasGap, w.now)
	w.gap.restarted = w.now
	if hasGap {
		w.gap.open, w.gap.recurs = true, false
	}
}

// step observes a feed with some unread records.
func (w *world) step(o Observation, unread uint64) {
	o.Read, o.End = w.read, fsm.Position{Index: w.read.Index + unread}
	before, g := w.ledger, &w.gap
	w.ledger.StepGap(o, w.now)
	w.require(before.TracksGap() || before == w.ledger, "a step may be left out unless a gap is tracked")
	if o.Restarted || w.now.Sub(g.restarted) >= time.Second {
		g.restarted = time.Time{}
	}
	if g.open && !w.replaying {
		w.expectReport(o)
	}
	w.require(g.open == (w.ledger.gap.phase != noGap), "a gap is reported after the resync and the last replay, or before the client may leave")
	w.require(g.restarted.IsZero() != w.ledger.GapDue().After(w.now), "the wait for the next monitor has a timer")
}

func (w *world) expectReport(o Observation) {
	g := &w.gap
	if o.Served && g.resyncEnd == 0 {
		g.recurs = o.Resync.Recurs
		if o.Resync.Device == "" {
			g.resyncEnd = o.End.Index
		}
	}
	due := o.StatusChanges
	if o.Served {
		due = g.resyncEnd != 0 && g.resyncEnd <= w.read.Index && g.restarted.IsZero()
	}
	if due {
		w.gap, w.lost = gapAccount{reported: w.read.Index}, true
	}
}

func TestDiagramShowsEveryTransition(t *testing.T) {
	names := []string{noGap: "noGap", unreported: "unreported", recurring: "recurring", resynced: "resynced"}
	taken := make(diagram.Arrows)
	explore(func(from, to world, _ string) { taken.Add(names[from.ledger.gap.phase], names[to.ledger.gap.phase]) })
	taken.Check(t, "../../DESIGN.md", "ledger.gapPhase")
}
