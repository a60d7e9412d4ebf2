package active

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health/fitness"
	"github.com/holdline/holdline/linkd/links/placement"
)

// frequentRetry bounds the pause of a few devices while the switch refuses every monitor.
const frequentRetry = 4 * time.Second

// limitPause is the pause after a refusal for a limit on monitors. It doubles with each further one.
const limitPause = 200 * time.Millisecond

// monitors keeps the link's monitors equal to those that the state wants.
type monitors struct {
	link     *Link
	jobs     jobs
	waiting  worklist
	refused  time.Time // when the refused devices are next retried
	underWay int       // monitors that are being started or stopped
	answered time.Time // of the last response to a MonitorStart

	working bool // a monitor ran at the last step

	release placement.Release // to be sent to the standbys
	warned  bool              // about a limit

	// Before the claim.
	demand           fsm.Tally // when missing was listed
	missing, started []string
}

// step starts the wanted monitors that do not run, and stops the unwanted ones.
func (m *monitors) step(ctx context.Context, v *fsm.State) {
	l := m.link
	m.requestRelease(ctx)
	if working := l.c.Examiner.Condition() == fitness.Working; working != m.working {
		m.working = working
		if working { // the first success retries all
			m.retryFailed()
		}
	}
	if !l.hasApplied(v, 0) {
		return
	}
	free := func(d *fsm.Device) bool { return l.mayStart(v, m.jobs[d.Id]) }
	m.waiting.fill(v, v.Unwatched(l.sw), free)
	if now := time.Now(); !now.Before(m.refused) { // the device may have been out of service for a moment
		m.waiting.fill(v, v.Refused(l.sw), free)
		m.refused = now.Add(jobRetry)
	}
	for range v.Refused(l.sw) {
		l.wakeAt(m.refused)
		break
	}
	for m.underWay < l.c.MaxOutstanding {
		id, ok := m.waiting.next()
		if !ok {
			return
		}
		d, ok := v.Device(l.sw, id)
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

// startAll is Link.StartMonitors.
func (m *monitors) startAll(v *fsm.State) bool {
	l := m.link
	if demand := v.Demand(l.sw); demand != m.demand {
		m.demand, m.missing = demand, nil
		for d := range v.Devices(l.sw) {
			if v.Wanted(d) && m.jobs[d.Id] == nil && (!l.c.StoodBy || !l.c.Conn.HasMonitor(d.Id)) {
				m.missing = append(m.missing, d.Id)
			}
		}
	}
	for ; len(m.missing) > 0 && m.underWay < l.c.MaxOutstanding; m.missing = m.missing[1:] {
		m.start(m.missing[0])
		m.started = append(m.started, m.missing[0])
	}
	m.started = slices.DeleteFunc(m.started, func(id string) bool { return !m.jobs[id].open })
	return len(m.missing) == 0 && !slices.ContainsFunc(m.started, func(id string) bool {
		d, _ := v.Device(l.sw, id)
		return v.Wanted(d) && d.Silent == 0
	})
}

// retryNow ends the pauses after failures before the claim: the old link may have had the monitors.
func (m *monitors) retryNow() {
	for _, j := range m.jobs {
		j.fails, j.notBefore = 0, time.Time{}
	}
}

// retryFailed ends the pauses that have grown while no monitor ran.
func (m *monitors) retryFailed() {
	for _, j := range m.jobs {
		if j.fails > 1 {
			j.fails, j.notBefore = 0, time.Time{}
		}
	}
}

func (m *monitors) start(device string) {
	c := &m.link.c
	j := m.jobs.of(device)
	j.open = true
	m.underWay++
	c.Conn.StartMonitor(device, func(answered bool) {
		last, up := c.Sink.LastOrdinal(), c.Conn.HasMonitor(device)
		c.Mailbox.Post(func() {
			m.underWay--
			j.finish(up, last)
			if answered {
				m.answered = time.Now()
			}
			switch limit := c.Sink.LimitRefusal(device); {
			case up: // the switch may keep ending it
				j.notBefore = m.answered.Add(jobRetry)
			case answered && limit.Count > 0:
				m.refusedForLimit(device, j, limit)
			case c.Examiner.RetriesOften(device) && time.Until(j.notBefore) > frequentRetry:
				j.notBefore = time.Now().Add(frequentRetry)
			}
		})
	})
}

func (m *monitors) stop(device string) {
	j := m.jobs.of(device)
	j.open = true
	m.underWay++
	m.link.c.Conn.StopMonitor(device, func() {
		last := m.link.c.Sink.LastOrdinal()
		m.link.c.Mailbox.Post(func() {
			m.underWay--
			j.finish(true, last)
		})
	})
}

// coming reports whether a missing monitor may soon run. Devices that the switch ignores do not count,
// and none does once the switch has not responded for readyWait.
func (m *monitors) coming(v *fsm.State) bool {
	end := m.answered.Add(readyWait)
	for d := range v.Unwatched(m.link.sw) {
		if v.Wanted(d) && d.Silent == 0 && time.Now().Before(end) {
			m.link.wakeAt(end)
			return true
		}
	}
	return false
}

// refusedForLimit has the standbys make room for a monitor, and schedules its next attempt.
func (m *monitors) refusedForLimit(device string, j *job, r factsink.LimitRefusal) {
	if r.Count <= factsink.LimitRetries {
		j.fails, j.notBefore = 0, time.Now().Add(limitPause<<(r.Count-1))
	}
	if m.link.c.Hot {
		m.release.All = m.release.All || !r.PerDevice
		m.release.Devices = append(m.release.Devices, device)
	}
}

// requestRelease sends the release that is due.
func (m *monitors) requestRelease(ctx context.Context) {
	if len(m.release.Devices) == 0 {
		return
	}
	r := m.release
	m.release = placement.Release{}
	r.Switch = m.link.sw
	if r.All {
		r.Devices = nil
	}
	if !m.warned {
		m.warned = true
		m.link.log.Warn("monitor limit reached: hot standbys release their monitors")
	}
	m.link.node.Release(ctx, &r)
}
