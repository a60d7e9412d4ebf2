package cstalink

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// pulse follows the switch's status, and finds out whether it hangs.
type pulse struct {
	*wire
	monitors  *monitors
	routers   *routers
	snapshots *snapshots

	began  time.Time
	probed atomic.Int64 // the last probe, after began
	lively atomic.Bool  // events have arrived since the last keepalive

	reportsStatus bool // the switch responds to RequestSystemStatus
	device        bool // it does not, so probes request a device snapshot
	polled        bool // status is from a response, which may have overtaken the switch's own report of it

	// lastSent numbers the probes from 1. lastOvertaking is the last one whose response shows earlier ones to be lost.
	lastSent, lastOvertaking uint64
	// lastReported is lastOvertaking as of the last gap, which covers all earlier probes.
	lastReported uint64
	// overdue has the probes that have timed out, and may still get a response.
	overdue []uint64
	// hasOverdue is for the reader, which does not hold the event lock.
	hasOverdue atomic.Bool
	// takesProbes is true once the switch has responded to a probe.
	takesProbes atomic.Bool

	mu     sync.Mutex
	status string
	news   chan struct{} // closed when status changes
	spoke  chan struct{} // closed at the first status
}

func newPulse(w *wire, m *monitors, r *routers, s *snapshots) *pulse {
	return &pulse{
		wire: w, monitors: m, routers: r, snapshots: s, began: time.Now(),
		news: make(chan struct{}), spoke: make(chan struct{}),
	}
}

// Status implements driver.Conn.
func (p *pulse) Status() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.status
}

// StatusChanged implements driver.Conn.
func (p *pulse) StatusChanged() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.news
}

// Usable implements driver.Conn, by the switch's own status.
func (p *pulse) Usable() bool {
	s := csta.SystemStatusValue(p.Status())
	return p.Err() == nil && s != csta.StatusDisabled && s != csta.StatusInitializing
}

// setStatus records the switch's status. An empty one is a heartbeat, and messagesLost does not replace
// the previous status.
func (p *pulse) setStatus(s string) {
	if s == "" {
		return
	}
	s = strings.Clone(s)
	is := csta.SystemStatusValue(s)
	p.mu.Lock()
	was := p.status
	if is != csta.StatusMessagesLost || was == "" {
		p.status = s
		p.SetOverloaded(is == csta.StatusOverloadReached)
	}
	if was == "" {
		close(p.spoke)
	}
	if was != s {
		close(p.news)
		p.news = make(chan struct{})
	}
	p.mu.Unlock()
	polled := p.polled
	p.polled = false
	if was == s && is == csta.StatusEnabled && !polled {
		// Another restart. The state machine would take the same status for a heartbeat.
		was = string(csta.StatusNormal)
		p.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: was}}})
	}
	if was != s && is != csta.StatusNormal {
		clear(p.snapshots.detailed) // events may be missing since those snapshots
	}
	if was != s && (is == csta.StatusEnabled || is == csta.StatusDisabled) {
		// After a restart no monitor is outstanding (ECMA-269, SystemStatus).
		p.monitors.Clear()
		p.routers.forget()
		p.sessionDevices.forgetAll()
	}
	p.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: s}}})
}

// statusProbe requests the switch's status. Any response shows that the switch is alive. Some switches
// ignore RequestSystemStatus, or refuse it ahead of their queued events. They get a SnapshotDevice instead,
// whose response keeps its place among the events.
type statusProbe struct {
	*pulse
	passed func()
	number uint64
	// inSilence is true if it was sent to a silent switch, which may later handle its backlog in any order.
	inSilence bool
	other     driver.Timer // sends the device snapshot instead
	over      bool
}

// RequestStatus implements driver.Conn. The response counts like an unsolicited status.
func (p *pulse) RequestStatus(passed func()) {
	p.probed.Store(p.now())
	q := &statusProbe{pulse: p, passed: passed}
	q.put(func() (m csta.Message, err error) {
		p.WithEventLock(func() { m = q.first() })
		return m, nil
	})
}

// first returns the probe's first request.
func (q *statusProbe) first() csta.Message {
	q.lastSent++
	q.number, q.inSilence = q.lastSent, q.silence.IsSilent()
	q.silence.Probed()
	if q.device {
		if m := q.aboutDevice(); m != nil {
			return m
		}
	}
	if !q.reportsStatus {
		q.other = q.After(statusWait, func() {
			q.WithEventLock(func() {
				if !q.over {
					q.askDevice()
				}
			})
		})
	}
	return new(csta.RequestSystemStatus)
}

func (q *statusProbe) put(build func() (csta.Message, error)) {
	q.ask(&request{class: driver.PriorityUrgent, once: true, probe: q, build: build, answered: q.answer, late: func(m csta.Message) { q.answer(m, nil) }})
}

// askDevice sends the SnapshotDevice, and reports whether there was a device for it.
func (q *statusProbe) askDevice() bool {
	m := q.aboutDevice()
	if m != nil {
		q.put(just(m))
	}
	return m != nil
}

// answer handles a response, or its absence.
func (q *statusProbe) answer(m csta.Message, err error) {
	switch m := m.(type) {
	case *csta.RequestSystemStatusResponse:
		q.reportsStatus, q.device = true, false
		if string(m.SystemStatus) != q.Status() {
			q.setStatus(string(m.SystemStatus))
			q.polled = true
		}
	case *csta.CSTAErrorCode:
		if !q.device && !q.reportsStatus && !exceedsLimit(m) {
			q.device = true
			q.other.Stop()
			if !q.over && q.askDevice() {
				return
			}
		}
	case *csta.SnapshotDeviceResponse:
		q.device = !q.reportsStatus
		if ref := m.CrossRefIDorSnapshotData.ServiceCrossRefID; ref != "" {
			q.snapshots.dropSegments(ref)
		}
	default:
		if errors.Is(err, driver.ErrTimeout) && !q.over {
			q.reportsStatus = false
			q.timedOut()
		}
	}
	if err == nil && q.Status() == "" {
		q.setStatus(string(csta.StatusNormal)) // it works, but reports no status
	}
	if err == nil && !exceedsLimit(m) { // that refusal overtakes queued requests
		q.responded()
	}
	if !q.over && q.passed != nil {
		q.passed()
	}
	q.over = true
	q.other.Stop()
}

// aboutDevice returns a SnapshotDevice for any device, preferably a monitored one; nil if none is known.
func (p *pulse) aboutDevice() csta.Message {
	d := p.monitors.AnyDevice()
	if d == "" && p.o.Device != nil {
		d = p.o.Device()
	}
	if d == "" {
		return nil
	}
	return &csta.SnapshotDevice{SnapshotObject: csta.DeviceID{Value: d}}
}

// maxOverdue bounds pulse.overdue on a switch that ignores probes.
const maxOverdue = 64

// timedOut handles a probe without a response. The switch has either lost it in a hang, or is late. The
// response to a later probe decides: a switch that is only late keeps their order.
func (q *statusProbe) timedOut() {
	if q.lastOvertaking > q.number {
		if q.number > q.lastReported {
			q.reportHang()
		}
		return
	}
	isFirst := len(q.overdue) == 0
	if len(q.overdue) < maxOverdue {
		q.setOverdue(append(q.overdue, q.number))
	}
	if isFirst || q.number == q.lastSent && q.takesProbes.Load() {
		q.RequestStatus(nil)
	}
}

// responded handles any response to the probe, even a late one.
func (q *statusProbe) responded() {
	q.takesProbes.Store(true)
	q.setOverdue(slices.DeleteFunc(q.overdue, func(n uint64) bool { return n == q.number }))
	q.reportOvertaken()
}

// reportOvertaken reports a gap if a response to the probe, which may be nil, shows an earlier one to be lost.
func (q *statusProbe) reportOvertaken() {
	if q == nil || q.inSilence {
		return
	}
	q.lastOvertaking = max(q.lastOvertaking, q.number)
	if len(q.overdue) > 0 && slices.Min(q.overdue) < q.number {
		q.reportHang()
	}
}

func (p *pulse) setOverdue(probes []uint64) {
	p.overdue = probes
	p.hasOverdue.Store(len(probes) > 0)
}

// slowRequest is how long a client's request waits before the link is probed.
const slowRequest = 500 * time.Millisecond

// probeIfSlow sends a probe after slowRequest, unless the timer is stopped or another probe has followed
// the request. A late response says nothing about the link, because the switch may be waiting for a handset.
// But a switch that hangs loses the probe too.
func (p *pulse) probeIfSlow() driver.Timer {
	written := p.now()
	return p.After(slowRequest, func() {
		if last := p.probed.Load(); last < written && p.probed.CompareAndSwap(last, p.now()) {
			p.RequestStatus(nil)
		}
	})
}

// reportHang reports a gap, because the switch has lost a probe and may have lost events with it.
func (p *pulse) reportHang() {
	p.lastReported = p.lastOvertaking
	p.setOverdue(nil)
	p.snapshots.doubt()
	p.log.Warn("the switch responds again after a silence: events may be lost")
	p.Emit(driver.ResyncFact("", "the switch did not respond to a keepalive"))
}

func (p *pulse) now() int64 { return int64(time.Since(p.began)) }
