package links

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/fitness"
	"github.com/holdline/holdline/linkd/links/internal/selection"
)

const (
	// examinePause lets a burst of responses pass before they are judged.
	examinePause = 100 * time.Millisecond
	// coverWait bounds the wait for the followers' reports after the active link has lost its monitors.
	coverWait = 3 * surveyEvery
	// proofLife is how long the outcome of a spare's trial counts.
	proofLife = 15 * time.Second
)

var errMonitorsEnded = fmt.Errorf("%w: it has ended all monitors, and a standby still has them", driver.ErrRefusesWork)

// examiner applies package fitness to one connection, in every phase. It runs the trials that the record
// asks for (trial.go), and ends a connection that has failed, which makes it an ordinary lost link. Only
// connections with monitors of their own are examined. The other drivers return driver.ErrRefusesWork themselves.
type examiner struct {
	l       *link
	conn    driver.Conn
	enabled bool
	began   time.Time
	wake    chan struct{} // has one slot

	// The goroutine of run owns the next two fields.

	// borrowed has the devices whose monitors a trial has requested, and may have to stop.
	borrowed  map[string]bool
	lastTrial time.Time

	// The link's lock and the connection's turn come before this one.
	mu     sync.Mutex
	record fitness.Record
	trial  *fitness.Trial // under way; nil: none
	// refusal describes the switch's last negative response, and err is why the connection has failed.
	refusal string
	err     error
	// requested is the trial that the leader wants of a spare, and proof the result of the last one.
	requested *spareTrial
	proof     spareProof
}

// spareTrial is the leader's question whether a spare would work. With devices, it must monitor one of those.
type spareTrial struct{ devices []string }

type spareProof struct {
	selection.Proof
	ofDevices bool
	at        time.Time
}

func newExaminer(l *link, conn driver.Conn, enabled bool) *examiner {
	return &examiner{l: l, conn: conn, enabled: enabled, began: time.Now(), wake: make(chan struct{}, 1), borrowed: make(map[string]bool)}
}

func (e *examiner) poke() {
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// observe takes each fact of the connection, in turn.
func (e *examiner) observe(f *fsmpb.Fact) {
	m, status := f.GetMonitor(), f.GetStatus().GetStatus()
	switch {
	case e == nil || !e.enabled:
	case m != nil:
		e.note(m)
	case status == fsm.StatusEnabled || status == fsm.StatusDisabled:
		e.update(func() { e.record.Restarted() })
	}
}

func (e *examiner) note(m *fsmpb.UpstreamMonitor) {
	d := fitness.Device{ID: m.Device, Response: fitness.Classify(m)}
	if d.Response.Accuses() {
		d.Accepted = e.l.wasAccepted(m.Device)
	}
	e.update(func() {
		e.record.Note(d, time.Now())
		if e.trial != nil {
			e.trial.Note(d.ID, d.Response)
		}
		switch {
		case d.Response == fitness.Ignored:
			e.refusal = "no response to MonitorStart for DN " + m.Device
		case d.Response.Accuses():
			e.refusal = fmt.Sprintf("MonitorStart for DN %s returns %s/%s", m.Device, m.Category, m.Value)
		}
	})
	e.poke()
}

// update changes the record under the lock, and announces a new condition.
func (e *examiner) update(change func()) {
	e.mu.Lock()
	before := e.record.Condition()
	change()
	changed := e.record.Condition() != before
	e.mu.Unlock()
	if changed {
		e.poke()
		e.l.poke()
	}
}

func (e *examiner) condition() fitness.Condition {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record.Condition()
}

// failure returns why the connection has failed, or nil.
func (e *examiner) failure() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// unbroken is fitness.Record.Unbroken.
func (e *examiner) unbroken(since time.Time) time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record.Unbroken(since, time.Now())
}

// barren is fitness.Record.Barren.
func (e *examiner) barren() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record.Barren(time.Now())
}

// isScout reports whether a device is one of the few that are retried often, because the switch refuses
// all monitors without blaming the devices.
func (e *examiner) isScout(device string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.record.Suspects(), func(d fitness.Device) bool { return d.ID == device && d.Response == fitness.Refused })
}

// presume keeps the connection from being used until it has passed a trial, unless it has a monitor.
func (e *examiner) presume() {
	if e.enabled {
		e.update(e.record.Presume)
	}
}

// proofFor returns what a spare has proved. barren has the devices that the active link cannot monitor, if any.
func (e *examiner) proofFor(barren []string) selection.Proof {
	e.mu.Lock()
	defer e.mu.Unlock()
	steady := len(barren) == 0 || e.record.Unbroken(e.began, time.Now()) >= fitness.Steady
	switch {
	case !e.enabled, e.trial == nil && e.record.Condition() == fitness.Working && steady:
		return selection.Proved
	case time.Since(e.proof.at) < proofLife && e.proof.ofDevices == (len(barren) > 0):
		return e.proof.Proof
	}
	return selection.Untried
}

// request asks for the trial that proofFor lacks.
func (e *examiner) request(barren []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.requested == nil {
		e.requested = &spareTrial{barren}
		e.poke()
	}
}

// run examines the connection until it ends or fails.
func (e *examiner) run() {
	for e.failure() == nil {
		var again <-chan time.Time
		if e.step() {
			again = time.After(examinePause)
		}
		select {
		case <-again:
		case <-e.wake:
			if e.condition() != fitness.Presumed {
				e.pause(examinePause)
			}
		case <-e.conn.Done():
			return
		}
	}
	e.l.refusedWork(e)
}

// pause reports false if the connection ends first.
func (e *examiner) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-e.conn.Done():
		return false
	}
}

// step does what is due, and reports whether it must be repeated although nothing changes.
func (e *examiner) step() (again bool) {
	e.mu.Lock()
	condition, requested := e.record.Condition(), e.requested
	e.mu.Unlock()
	switch {
	case !e.conn.Usable(): // the switch itself reports that it does no work
		return condition.NeedsTrial()
	case condition == fitness.Lapsed && e.standbyCovers():
		e.fail(errMonitorsEnded)
	case condition.NeedsTrial():
		e.resolveSuspicion()
	case requested != nil:
		e.proveSpare(requested)
	}
	if e.failure() != nil {
		return false
	}
	e.returnBorrowed()
	sink := e.l.claimedSink(e.conn)
	return sink != nil && sink.withheld.review(e, condition.NeedsTrial()) || e.condition().NeedsTrial()
}

func (e *examiner) fail(err error) {
	e.update(func() {
		e.record.Conclude(fitness.Unfit, time.Now(), time.Now())
		if e.record.Condition() == fitness.Failed {
			e.err = err
		}
	})
}

// standbyCovers reports whether this is the active link, and a hot standby still has the monitors that it has
// lost. That standby has every event, whereas new monitors here would leave a gap.
func (e *examiner) standbyCovers() bool {
	c, began := e.l.config.Load(), time.Now()
	if e.l.claimedSink(e.conn) == nil || c.settings.Standby != Hot {
		return false
	}
	for {
		spareCovers := slices.ContainsFunc(e.l.m.linksTo(c.Switch), func(l *link) bool {
			return l != e.l && l.describe().Availability == selection.Operational && l.continuesWithoutGap()
		})
		covers, awaited := e.l.m.followerCovers(c.Switch, began)
		if spareCovers || covers {
			return true
		}
		if !awaited || time.Since(began) >= coverWait || !e.pause(examinePause/4) {
			return false
		}
	}
}

// followerCovers reports whether a possible leader has reported, since some time, a hot standby whose monitors
// are older than that. awaited is true if such a report may still come.
func (m *Manager) followerCovers(sw string, since time.Time) (covers, awaited bool) {
	p := m.placer.Load()
	if p == nil || m.o.HandOver == nil {
		return false, false
	}
	for n := range m.o.Replica.View().CoreNodes() {
		if n.Drained || m.o.Votes != nil && !m.o.Votes(n.Id) {
			continue
		}
		path, at := p.reportedPath(n.Id, sw)
		if path.Limited || path.Starting || path.Standby < at.Sub(since)+time.Second || path.Standby == 0 {
			continue
		}
		if at.After(since) {
			return true, false
		}
		awaited = true
	}
	return false, awaited
}

// wasAccepted reports whether the state has had a monitor on a device, in any epoch, and no refusal since.
func (l *link) wasAccepted(device string) bool {
	d, _ := l.m.o.Replica.View().Device(l.config.Load().Switch, device)
	return d.GetMonitoredEpoch() != 0
}

// claimedSink returns the sink of a connection that is active or draining, or nil.
func (l *link) claimedSink(conn driver.Conn) *factSink {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != conn || l.tenure == nil || !isClosed(l.vitals.sink.opened) {
		return nil
	}
	return l.vitals.sink
}

// refusedWork ends a failed connection. The active link ends itself, so that it can commit the reason.
func (l *link) refusedWork(e *examiner) {
	l.mu.Lock()
	t, active := l.tenure, l.exam == e && l.info.State == Active
	l.refusals.failed, l.refusals.distrusted = true, true
	l.mu.Unlock()
	if active && t != nil {
		t.post(func() {})
		e.pause(flushLimit + coverWait)
	}
	l.close(e.conn, e.failure())
}

// refusals is a link's memory of refused work, which outlives its connections. The link's lock guards it.
type refusals struct {
	// failed is true from a failure until a connection has passed a trial.
	failed bool
	// distrusted is true if the link has ever failed or been barren. Its monitors must then last to prove it.
	distrusted bool
	// witness is the device of the last trial that passed or failed, with which the next one begins.
	witness string
	// epoch is the switch's last epoch that ended in a refusal, and has been acted on.
	epoch uint64
}

func (l *link) distrust() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusals.distrusted = true
}

// endedInRefusal reports whether a switch is without a link because its last one refused work.
func endedInRefusal(sw *fsm.Switch) bool {
	return !sw.LinkUp && strings.HasPrefix(sw.DownReason, driver.ErrRefusesWork.Error())
}

// mustProveItself reports whether a new connection needs a trial before its use. A link without monitors
// needs one to replace the link in use by its priority alone. The caller holds the lock.
func (l *link) mustProveItself(c *config) bool {
	failsBack := slices.ContainsFunc(c.siblings, func(p *fsm.Link) bool { return p.Name == c.sw.Link && p.Priority < c.Priority })
	return l.refusals.failed || endedInRefusal(c.sw) || failsBack && c.settings.Standby != Hot
}

// doubtLinks has the open links of a switch prove themselves, once for an epoch that ended in a refusal.
// The fault may be the switch's own, and a claim of the next link would then only repeat it.
func (m *Manager) doubtLinks(sw string, epoch uint64) {
	for _, l := range m.linksTo(sw) {
		l.mu.Lock()
		if l.refusals.epoch != epoch && l.conn != nil {
			l.exam.presume()
		}
		l.refusals.epoch = epoch
		l.mu.Unlock()
	}
}

func refusesWork(err error) bool { return errors.Is(err, driver.ErrRefusesWork) }
