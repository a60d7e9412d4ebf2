package anchor

import (
	"github.com/holdline/holdline/fsm"
)

// Covered counts this connection's monitors that a claim would continue without a gap.
func (b *Buffer) Covered() int { return len(b.streams) - b.uncovered() }

// Coverage counts among the monitors that run in state v. covered is how many a claim would continue
// without a gap, and gaps how many of the rest a client wants.
func (b *Buffer) Coverage(v *fsm.State) (covered, gaps int) {
	sw, _ := v.Switch(b.sw)
	epoch := fsm.MonitorEpoch(sw)
	if b.Eventless(v) {
		return 0, b.runningIn(v, epoch).wanted
	}
	if v.MonitorsIn(b.sw, epoch) != b.monitors {
		return b.coverageOf(b.runningIn(v, epoch))
	}
	covered = b.Covered()
	if len(b.streams)-covered > MaxExcept {
		return b.coverageOf(b.runningIn(v, epoch))
	}
	b.running = nil
	if covered == len(b.streams) {
		return covered, 0
	}
	for device, s := range b.searching {
		if s.covered(b.lag) {
			continue
		}
		if d, _ := v.Device(b.sw, device); v.Wanted(d) {
			gaps++
		}
	}
	return covered, gaps
}

// Covers reports whether a claim would leave no gap for a device that clients want.
func (b *Buffer) Covers(v *fsm.State) bool {
	if b.Eventless(v) {
		return false
	}
	for device, s := range b.searching {
		if s.covered(b.lag) {
			continue
		}
		if d, _ := v.Device(b.sw, device); v.Wanted(d) {
			return false
		}
	}
	if len(b.streams) > 0 && v.MonitorsIn(b.sw, b.stamps.monitors) == b.monitors {
		return true
	}
	// While the monitors are starting, one device that still lacks its own spares the visit to all.
	if d, ok := v.Device(b.sw, b.lacking); ok && b.lacks(v, d) {
		return false
	}
	b.lacking = ""
	for d := range v.Devices(b.sw) {
		if b.lacks(v, d) {
			b.lacking = d.Id // the last one, because monitors start in this order
		}
	}
	return b.lacking == ""
}

// lacks reports whether a device needs a monitor that this connection does not have.
func (b *Buffer) lacks(v *fsm.State, d *fsm.Device) bool {
	return b.streams[d.Id] == nil && v.Wanted(d) && !d.Refused && d.Silent == 0
}

// runningMonitors are the state's monitors. A buffer keeps them while its own are starting or anchoring,
// because Apply waits for the buffer, and reading thousands of devices for each status would delay it.
type runningMonitors struct {
	tally, demand fsm.Tally       // of the state that they were read from
	isWanted      map[string]bool // has each monitor's device
	wanted        int
}

func (b *Buffer) runningIn(v *fsm.State, epoch uint64) *runningMonitors {
	tally, demand := v.MonitorsIn(b.sw, epoch), v.Demand(b.sw)
	if r := b.running; r != nil && r.tally == tally && r.demand == demand {
		return r
	}
	r := &runningMonitors{tally: tally, demand: demand, isWanted: make(map[string]bool, tally.Count)}
	for d := range v.MonitoredIn(b.sw, epoch) {
		wanted := v.Wanted(d)
		r.isWanted[d.Id] = wanted
		if wanted {
			r.wanted++
		}
	}
	b.running = r
	return r
}

func (b *Buffer) coverageOf(r *runningMonitors) (covered, gaps int) {
	gaps = r.wanted
	for device, s := range b.streams {
		if !s.covered(b.lag) {
			continue
		}
		wanted, runs := r.isWanted[device]
		if runs {
			covered++
		}
		if wanted {
			gaps--
		}
	}
	return covered, gaps
}
