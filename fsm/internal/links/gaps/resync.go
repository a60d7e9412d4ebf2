package gaps

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A gap and a change end with the resync. The deadline GAP_RESYNC exists while they wait for it.

// stallMS is how long a resync may go without progress before it counts as complete.
const stallMS = 30 * state.Second

func (t *Lists) awaitResync(l list) {
	l.Awaited = t.CountResyncSteps(l.Switch)
	t.SetDeadline(fsmpb.DeadlineKind_GAP_RESYNC, l.Switch, t.TimeMS+stallMS)
}

// followResync follows a fact.
func (t *Lists) followResync(f *fsmpb.Fact) {
	switch k := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		sw := t.Links.At(f.Link).GetSwitch()
		t.followMonitor(sw, k.Monitor)
		t.followRestart(sw, k.Monitor)
		t.checkResync(sw)
	case *fsmpb.Fact_DeviceSnapshot, *fsmpb.Fact_ServerReport:
		t.checkResync(t.Links.At(f.Link).GetSwitch())
	}
}

// switchReady ends a provisional gap, which the resync may yet confirm or withdraw.
func (t *Lists) switchReady(sw string) {
	if l := (list{t.GapLists.At(sw)}); l.last().GetProvisional() {
		t.edit(sw, func(l list) { l.close(t.nowMS()) })
	}
	t.checkResync(sw)
}

func (t *Lists) checkResync(sw string) {
	t.checkAudit(sw)
	if !t.HasDeadline(fsmpb.DeadlineKind_GAP_RESYNC, sw) || !t.receivesEvents(sw) {
		return
	}
	s := t.Switches.At(sw)
	if !s.Ready || slices.ContainsFunc(s.Servers, func(x *fsmpb.Server) bool { return x.Gap && x.Reachable }) {
		return
	}
	for range t.ResyncSteps(sw) {
		return
	}
	t.edit(sw, t.endResync)
}

// receivesEvents reports whether the present leader has a link with a monitor, if any is wanted.
func (t *Lists) receivesEvents(sw string) bool {
	return t.LinkUsable(sw) && (t.Census(sw).Monitored > 0 || t.Demand(sw).Count == 0)
}

// ResyncDue handles the deadline. The wait is extended only while no events can arrive, or while fewer
// steps remain each time, so that one faulty device does not keep a gap open.
func (t *Lists) ResyncDue(sw string) {
	if !t.LinkUp(sw) { // the next claim waits again
		t.edit(sw, list.confirm) // archives must not wait for it
		return
	}
	t.edit(sw, func(l list) {
		steps := t.CountResyncSteps(sw)
		if !t.receivesEvents(sw) || steps > 0 && steps < l.Awaited {
			t.awaitResync(l)
		} else {
			t.endResync(l)
		}
	})
}

// endResync ends the open gap, or withdraws it if nothing has confirmed it.
func (t *Lists) endResync(l list) {
	t.ClearDeadline(fsmpb.DeadlineKind_GAP_RESYNC, l.Switch)
	l.Change, l.Awaited = nil, 0
	l.close(t.nowMS())
	l.withdraw()
}
