package links

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/fitness"
)

// scoutRetry bounds the pause of a few devices while the switch refuses every monitor.
const scoutRetry = 4 * time.Second

// monitors are those of the driven link at the switch.
type monitors struct {
	a        *activeLink
	jobs     jobs
	waiting  worklist
	refused  time.Time // when those that the switch refused are looked at again
	underWay int       // being started or stopped
	answered time.Time // when the switch last answered for one

	working bool // a monitor ran at the last step

	release placement.Release // to be sent to the standbys
	warned  bool              // about a limit

	// Before the claim.
	demand           fsm.Tally // when missing was listed
	missing, started []string
}

// step starts the monitors that are wanted and not up, and stops those that nobody wants
// any more.
func (m *monitors) step(ctx context.Context, v *fsm.State) {
	a := m.a
	m.requestRelease(ctx)
	if working := a.exam.condition() == fitness.Working; working != m.working {
		m.working = working
		if working { // the first success retries all
			m.retryFailed()
		}
	}
	if !a.knows(v, 0) {
		return
	}
	free := func(d *fsm.Device) bool { return a.free(v, m.jobs[d.Id]) }
	m.waiting.fill(v, v.Unwatched(a.sw), free)
	if now := time.Now(); !now.Before(m.refused) { // the device may have been out of service for a moment
		m.waiting.fill(v, v.Refused(a.sw), free)
		m.refused = now.Add(jobRetry)
	}
	for range v.Refused(a.sw) {
		a.wakeAt(m.refused)
		break
	}
	for m.underWay < a.settings.MaxOutstanding {
		id, ok := m.waiting.next()
		if !ok {
			return
		}
		d, ok := v.Device(a.sw, id)
		if !ok || !free(d) {
			continue
		}
		up := v.Reported(d)
		switch wanted := v.Wanted(d); {
		case wanted && !up:
			m.start(id)
		case !wanted && up && d.ReleaseMs == 0:
			m.stop(id)
		}
	}
}

// startAll starts the monitors that the state wants, and tells whether the switch
// answered for each of them, but for those for which it didn't before.
func (m *monitors) startAll(v *fsm.State) bool {
	a := m.a
	if demand := v.Demand(a.sw); demand != m.demand {
		m.demand, m.missing = demand, nil
		for d := range v.Devices(a.sw) {
			if v.Wanted(d) && m.jobs[d.Id] == nil && (a.standby == nil || !a.conn.Watches(d.Id)) {
				m.missing = append(m.missing, d.Id)
			}
		}
	}
	for ; len(m.missing) > 0 && m.underWay < a.settings.MaxOutstanding; m.missing = m.missing[1:] {
		m.start(m.missing[0])
		m.started = append(m.started, m.missing[0])
	}
	m.started = slices.DeleteFunc(m.started, func(id string) bool { return !m.jobs[id].open })
	return len(m.missing) == 0 && !slices.ContainsFunc(m.started, func(id string) bool {
		d, _ := v.Device(a.sw, id)
		return v.Wanted(d) && d.Silent == 0
	})
}

// retryNow ends the pauses after failures before the claim: the old link may have had the monitors.
func (m *monitors) retryNow() {
	for _, j := range m.jobs {
		j.fails, j.again = 0, time.Time{}
	}
}

// retryFailed ends the pauses that have grown while no monitor ran.
func (m *monitors) retryFailed() {
	for _, j := range m.jobs {
		if j.fails > 1 {
			j.fails, j.again = 0, time.Time{}
		}
	}
}

func (m *monitors) start(device string) {
	j := m.jobs.of(device)
	j.open = true
	m.underWay++
	m.a.conn.Watch(device, func(answered bool) {
		last, up := m.a.sink.Last(), m.a.conn.Watches(device)
		m.a.post(func() {
			m.underWay--
			j.finish(up, last)
			if answered {
				m.answered = time.Now()
			}
			if up { // one that the switch ends again and again is not started in a hurry
				j.again = m.answered.Add(jobRetry)
			} else if r := m.a.sink.limitRefusal(device); answered && r.count > 0 {
				m.refusedForLimit(device, j, r)
			} else if m.a.exam.isScout(device) && time.Until(j.again) > scoutRetry {
				j.again = time.Now().Add(scoutRetry)
			}
		})
	})
}

func (m *monitors) stop(device string) {
	j := m.jobs.of(device)
	j.open = true
	m.underWay++
	m.a.conn.Unwatch(device, func() {
		last := m.a.sink.Last()
		m.a.post(func() {
			m.underWay--
			j.finish(true, last)
		})
	})
}

// coming tells whether monitors are missing that may soon be up. A device for
// which the switch doesn't answer holds up nobody; and once the switch has answered for
// none for a while, those that wait for their turn don't either.
func (m *monitors) coming(v *fsm.State) bool {
	end := m.answered.Add(readyWait)
	for d := range v.Unwatched(m.a.sw) {
		if v.Wanted(d) && d.Silent == 0 && time.Now().Before(end) {
			m.a.wakeAt(end)
			return true
		}
	}
	return false
}
