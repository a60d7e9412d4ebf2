package links

import (
	"bytes"
	"math"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
)

const (
	// standbyRetry is the pause before a standby repeats a monitor that the switch refused.
	standbyRetry = 10 * time.Second
	// passPauseEach, times the number of monitors, is the least time between two passes over them.
	passPauseEach = 20 * time.Microsecond
	// A new standby starts its monitors in portions, and pauses while its node lags: every event of a new
	// monitor is parsed and kept until Apply has brought the probes that anchor it.
	portions, leastPortion = 8, 512
)

// standbyMonitors keeps a hot standby's monitors equal to those that clients want. A pass compares all
// of them with the state, so passes are made only when something has changed.
type standbyMonitors struct {
	conn     driver.Conn
	results  *work.Mailbox // of the switch's responses
	released *released
	// lagging reports whether the next portion must wait. It is nil once the last one has been started.
	lagging func() bool

	jobs map[string]*standbyMonitor // by device
	// up counts the jobs whose monitor runs, and starting those that await their first response.
	up, starting int
	// dueAt is when a pass is due although nothing has changed; zero: never.
	dueAt time.Time

	// The remaining fields describe the last pass.

	pass   uint64
	passAt time.Time
	// demand and active are the wanted monitors, and those of the active link.
	demand, active fsm.Tally
	// nextRelease is closed at the first release of monitors since then.
	nextRelease <-chan struct{}
	// queued counts the monitors that wait for the active link to get its own.
	queued int
	// deferred counts those that wait for a later portion.
	deferred int
	// limited is true if a monitor was refused or released.
	limited bool
}

// standbyMonitor is one device's monitor.
type standbyMonitor struct {
	open    bool      // a request awaits its response
	up      bool      // the monitor runs
	stale   bool      // the demand changed while the request was open
	data    []byte    // the private data of its MonitorStart
	pass    uint64    // the last pass that found it wanted
	retryAt time.Time // the end of the pause after its last refusal; zero: there was none
}

func (m *standbyMonitors) jobOf(device string) *standbyMonitor {
	if m.jobs[device] == nil {
		m.jobs[device] = new(standbyMonitor)
	}
	return m.jobs[device]
}

// step makes a pass if one is due. It reports whether that was postponed, because the last was too recent.
func (m *standbyMonitors) step(v *fsm.State, name string) (postponed bool) {
	sw, _ := v.Switch(name)
	demand, active := v.Demand(name), v.MonitorsIn(name, fsm.MonitorEpoch(sw))
	limit := m.startLimit(demand)
	switch {
	case demand != m.demand:
	case m.deferred > 0 && m.starting < limit/2:
	case work.IsClosed(m.nextRelease):
	case !m.dueAt.IsZero() && !time.Now().Before(m.dueAt):
	case m.conn.Info().Monitors < m.up: // the switch has ended one
	case m.queued > 0 && (active != m.active || !sw.GetLinkUp()):
	default:
		return false
	}
	if time.Since(m.passAt) < time.Duration(len(m.jobs)+m.queued)*passPauseEach {
		return true
	}
	m.pass++
	m.passAt, m.dueAt = time.Now(), time.Time{}
	m.demand, m.active = demand, active
	m.nextRelease = m.released.change()
	m.queued, m.deferred, m.limited = 0, 0, false
	for d := range v.Devices(name) {
		m.keepIfWanted(v, sw, d, limit)
	}
	m.stopUnwanted()
	if m.deferred == 0 {
		m.lagging = nil
	}
	return false
}

// startLimit returns how many monitors may await their first response.
func (m *standbyMonitors) startLimit(demand fsm.Tally) int {
	switch {
	case m.lagging == nil:
		return math.MaxInt
	case m.lagging():
		return 0
	}
	return max(leastPortion, int(demand.Count)/portions)
}

// complete reports whether the switch has responded for every monitor that can be started.
func (m *standbyMonitors) complete(v *fsm.State, name string) bool {
	sw, _ := v.Switch(name)
	return m.starting+m.deferred == 0 && v.Demand(name) == m.demand && (m.queued == 0 || sw.GetReady())
}

// keepIfWanted marks a device's monitor as wanted in this pass, and starts it if necessary.
func (m *standbyMonitors) keepIfWanted(v *fsm.State, sw *fsm.Switch, d *fsm.Device, startLimit int) {
	j := m.jobs[d.Id]
	if !v.Wanted(d) && (d.ReleaseMs == 0 || j == nil) {
		return
	}
	if end := m.released.end(sw.GetName(), d.Id); !end.IsZero() {
		m.limited = true
		m.passBy(end)
		return
	}
	if sw.GetLinkUp() && !v.Reported(d) && !m.started(d.Id) {
		m.queued++
		return
	}
	if j == nil && m.starting >= startLimit {
		m.deferred++
		return
	}
	j = m.jobOf(d.Id)
	j.pass = m.pass
	if !j.up && !j.retryAt.IsZero() {
		m.limited = true
	}
	sameData := bytes.Equal(j.data, d.MonitorData)
	switch {
	case j.open:
		j.stale = j.stale || !sameData
	case j.up && sameData && m.conn.HasMonitor(d.Id):
	case m.passAt.Before(j.retryAt):
		m.passBy(j.retryAt)
	default:
		m.start(d, j)
	}
}

func (m *standbyMonitors) started(device string) bool {
	j := m.jobs[device]
	return j != nil && (j.open || m.conn.HasMonitor(device))
}

// stopUnwanted stops the monitors that this pass has not marked.
func (m *standbyMonitors) stopUnwanted() {
	for device, j := range m.jobs {
		switch {
		case j.pass == m.pass:
		case j.open:
			j.stale = true
		default:
			m.stop(device, j)
		}
	}
}

// passBy asks for a pass at t, or sooner.
func (m *standbyMonitors) passBy(t time.Time) {
	if m.dueAt.IsZero() || t.Before(m.dueAt) {
		m.dueAt = t
	}
}

func (m *standbyMonitors) start(d *fsm.Device, j *standbyMonitor) {
	device, first := d.Id, !j.up && j.retryAt.IsZero()
	if first {
		m.starting++
	}
	m.setUp(j, false)
	j.open, j.stale, j.data = true, false, d.MonitorData
	m.conn.StartMonitor(device, func(bool) {
		up := m.conn.HasMonitor(device)
		m.results.Post(func() {
			if first {
				m.starting--
			}
			j.open = false
			m.setUp(j, up)
			if !up {
				j.retryAt = time.Now().Add(standbyRetry)
				m.passBy(j.retryAt)
			}
			if j.stale || !up || !first { // the last two can change limited
				m.passBy(time.Now())
			}
		})
	})
}

func (m *standbyMonitors) stop(device string, j *standbyMonitor) {
	m.setUp(j, false)
	j.open = true
	m.conn.StopMonitor(device, func() {
		m.results.Post(func() {
			delete(m.jobs, device)
			if j.pass == m.pass { // it is wanted again
				m.passBy(time.Now())
			}
		})
	})
}

// adopt takes charge of a monitor that a tenure has started.
func (m *standbyMonitors) adopt(device string) {
	m.setUp(m.jobOf(device), m.conn.HasMonitor(device))
	m.passBy(time.Now())
}

func (m *standbyMonitors) setUp(j *standbyMonitor, up bool) {
	switch {
	case up && !j.up:
		m.up++
	case !up && j.up:
		m.up--
	}
	j.up = up
}
