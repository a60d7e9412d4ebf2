package sim

import (
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// With the trait PacedCalls, the switch's traffic keeps model.Options.Pace by itself. The simulation's own
// moves wait for it here.

// paceMargin lets the late copies of one action arrive before the events of the next.
const paceMargin = 10 * time.Millisecond

// paceLeft returns how long an action on any of some calls must still wait.
func paceLeft(m *model.Model, calls []*model.Call) (left time.Duration) {
	for _, c := range calls {
		left = max(left, m.PaceLeft(c))
	}
	return left
}

// awaitPace waits until the next action on each selected call is due.
func (d *domain) awaitPace(selected func(*model.Model) []*model.Call) {
	for d.o.has(PacedCalls) {
		var left time.Duration
		d.eachModel(func(m *model.Model) { left = max(left, paceLeft(m, selected(m))) })
		if left == 0 {
			return
		}
		time.Sleep(left)
	}
}

// callsAt selects a device's calls.
func callsAt(device string) func(*model.Model) []*model.Call {
	return func(m *model.Model) []*model.Call { return m.Calls.At(device) }
}
