package cstalink

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/csta"
)

// pulse follows the switch's status, and finds out whether it hangs.
type pulse struct {
	*wire
	monitors  *monitors
	routers   *routers
	snapshots *snapshots

	began  time.Time
	heard  atomic.Int64 // last frame, after began
	asks   atomic.Int64 // the first probe since then, if it is later
	probed atomic.Int64 // the last probe, after began
	lively atomic.Bool  // events have arrived since the last keepalive

	reportsStatus bool // the switch responds to RequestSystemStatus
	device        bool // it does not, so probes request a device snapshot
	missed        bool // a probe has timed out, and nothing has arrived since it was sent
	polled        bool // status is from a response, which may have overtaken the switch's own report of it

	// Probes are numbered from 1. overdue is one that has timed out while other messages arrived, or 0.
	lastSent, lastResponded, overdue uint64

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
		p.Overload(is == csta.StatusOverloadReached)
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
		p.Tell(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: was}}})
	}
	if was != s && is != csta.StatusNormal {
		clear(p.snapshots.detailed) // events may be missing since those snapshots
	}
	if was != s && (is == csta.StatusEnabled || is == csta.StatusDisabled) {
		// After a restart no monitor is outstanding (ECMA-269, SystemStatus).
		p.monitors.Forget()
		p.routers.forget()
		p.sessionDevices.forgetAll()
	}
	p.Tell(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: s}}})
}

// statusProbe requests the switch's status. Any response shows that the switch is alive. Some switches
// ignore RequestSystemStatus, or refuse it ahead of their queued events. They get a SnapshotDevice instead,
// whose response keeps its place among the events.
type statusProbe struct {
	*pulse
	passed func()
	number uint64
	sent   int64        // after began
	other  driver.Timer // sends the device snapshot instead
	over   bool
}

// AskStatus implements driver.Conn. The response counts like an unsolicited status.
func (p *pulse) AskStatus(passed func()) {
	p.probed.Store(p.now())
	q := &statusProbe{pulse: p, passed: passed}
	q.put(func() (m csta.Message, err error) {
		p.InTurn(func() { m = q.first() })
		return m, nil
	})
}

// first returns the probe's first request.
func (q *statusProbe) first() csta.Message {
	q.lastSent++
	q.number, q.sent = q.lastSent, q.now()
	if q.asks.Load() <= q.heard.Load() {
		q.asks.Store(max(q.now(), q.heard.Load()+1))
	}
	if q.device {
		if m := q.aboutDevice(); m != nil {
			return m
		}
	}
	if !q.reportsStatus {
		q.other = q.After(statusWait, func() {
			q.InTurn(func() {
				if !q.over {
					q.askDevice()
				}
			})
		})
	}
	return new(csta.RequestSystemStatus)
}

func (q *statusProbe) put(build func() (csta.Message, error)) {
	q.ask(&request{class: driver.Urgent, once: true, build: build, answered: q.answer, late: func(m csta.Message) {
		q.missed = false // it was slow: nothing was lost
		q.answer(m, nil)
	}})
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
	d := p.monitors.Some()
	if d == "" && p.o.Device != nil {
		d = p.o.Device()
	}
	if d == "" {
		return nil
	}
	return &csta.SnapshotDevice{SnapshotObject: csta.DeviceID{Value: d}}
}

// timedOut handles a probe without a response. If the switch has sent anything since, it has either lost
// the probe in a hang, or is slow. The response to a later probe decides: a slow switch keeps their order.
func (q *statusProbe) timedOut() {
	switch {
	case q.lastResponded > q.number:
		q.reportHang()
	case q.heard.Load() <= q.sent:
		q.missed = true
	case q.overdue == 0:
		q.overdue = q.number
		q.AskStatus(nil)
	}
}

// responded handles any response to the probe, even a late one.
func (q *statusProbe) responded() {
	q.lastResponded = max(q.lastResponded, q.number)
	switch {
	case q.overdue == q.number:
		q.overdue = 0
	case q.overdue != 0 && q.overdue < q.number:
		q.reportHang()
	}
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
			p.AskStatus(nil)
		}
	})
}

// reportHang reports a gap, because the switch has lost a probe and may have lost events with it.
func (p *pulse) reportHang() {
	p.missed = false
	p.overdue = 0
	p.snapshots.doubt()
	p.log.Warn("the switch responds again after a silence: events may be lost")
	p.Tell(driver.LostFact("", "the switch did not respond to a keepalive"))
}

func (p *pulse) now() int64 { return int64(time.Since(p.began)) }

// slowAnswer is how long a probe may wait before operators see the link as silent.
const slowAnswer = 2 * time.Second

// silent returns the time since the last message if a probe has waited for slowAnswer, and otherwise 0.
func (p *pulse) silent() time.Duration {
	asked, heard, now := p.asks.Load(), p.heard.Load(), p.now()
	if asked <= heard || time.Duration(now-asked) < slowAnswer {
		return 0
	}
	return time.Duration(now - heard)
}

// lull is the silence after events from which a probe does not wait for the keepalive. Only a lost probe
// reveals a short hang.
const lull = time.Second

// keepAlive probes a silent switch, and ends the connection if the silence lasts.
func (p *pulse) keepAlive() {
	asked, heard := 0, int64(0) // how many keepalives this silence has had, since when
	for wait := min(p.o.Keepalive, lull); p.Pause(wait); {
		now := p.heard.Load()
		idle := time.Duration(p.now() - now)
		if p.Busy() != 0 {
			idle = 0 // this node is slow, not the switch
		}
		if now != heard {
			heard, asked = now, 0
		}
		due := int(idle / p.o.Keepalive)
		if due > p.o.KeepaliveMisses {
			p.End(driver.ErrSilent)
			return
		}
		if due > asked || idle >= lull && p.lively.Load() {
			asked = due
			p.lively.Store(false)
			p.AskStatus(nil)
		}
		wait = min(lull-idle%lull, p.o.Keepalive-idle%p.o.Keepalive)
	}
}
