package health

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/health/fitness"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/selection"
)

const (
	// examinePause lets a burst of responses pass before they are judged.
	examinePause = 100 * time.Millisecond
	// coverWait bounds the wait for the followers' reports after the active link has lost its monitors.
	coverWait = 3 * placement.SurveyEvery
	// resultLife is how long the result of a spare's exam counts.
	resultLife = 15 * time.Second
)

var errMonitorsEnded = fmt.Errorf("%w: it has ended all monitors, and a standby still has them", driver.ErrRefusesWork)

// Examiner finds out whether the switch does its work on a connection, in every role. It keeps a
// fitness.Record, and runs the exams that the record asks for (exam.go).
//
// It examines only connections with monitors of their own. The other drivers end their connections with
// driver.ErrRefusesWork themselves.
type Examiner struct {
	o       Options
	role    func() Role
	enabled bool
	began   time.Time
	wake    work.Signal
	delayed delayedFacts

	// The goroutine of Run owns the next two fields.

	// borrowed has the devices whose monitors an exam has requested, and may have to stop.
	borrowed map[string]bool
	lastExam time.Time

	mu        sync.Mutex
	record    fitness.Record
	occupancy occupancy
	headroom  headroom
	exam      *fitness.Exam // under way; nil: none
	// refusal describes the switch's last negative response, and err is why the connection has failed.
	refusal string
	err     error
	// requested is the exam that the leader wants of a spare, and result that of the last one.
	requested *spareExam
	result    spareResult
}

// spareExam tests whether a spare would work. With devices, it must monitor one of those.
type spareExam struct{ devices []string }

type spareResult struct {
	proof     selection.Proof
	ofDevices bool
	at        time.Time
}

func newExaminer(o Options, role func() Role) *Examiner {
	return &Examiner{
		o: o, role: role, enabled: o.Proof.Traits().OwnMonitors,
		began: time.Now(), wake: work.NewSignal(), borrowed: make(map[string]bool),
	}
}

// Observe takes each fact of the connection, in turn. A fact that it has taken is only for an exam.
func (e *Examiner) Observe(f *fsmpb.Fact) (taken bool) {
	m, status := f.GetMonitor(), f.GetStatus().GetStatus()
	switch {
	case !e.enabled:
	case m != nil:
		if m.Ended || e.mayBeLimit(m) {
			e.o.Owner.MonitorDenied(m)
		}
		e.note(m)
	case status == fsm.StatusEnabled || status == fsm.StatusDisabled:
		e.update(e.record.Restarted)
	case f.GetDeviceSnapshot() != nil:
		e.doubtUnknownDevice(f.GetDeviceSnapshot())
		return e.takeSnapshot(f.GetDeviceSnapshot())
	}
	return false
}

// doubtUnknownDevice turns the report of an unknown device, which would clear its calls, into an ordinary refusal
// while the link is in doubt. A server without its PBX can call every device unknown.
func (e *Examiner) doubtUnknownDevice(s *fsmpb.DeviceSnapshot) {
	if !s.UnknownDevice || !e.wasAccepted(s.Device) {
		return
	}
	if c := e.Condition(); c.NeedsExam() || !c.Usable() || e.HasDelayedFacts() {
		s.UnknownDevice = false
	}
}

func (e *Examiner) note(m *fsmpb.UpstreamMonitor) {
	d := fitness.Device{ID: m.Device, Response: e.classify(m)}
	if d.Response.Accuses() {
		d.Accepted = e.wasAccepted(m.Device)
		d.MaybeOccupied = e.mayBeOccupied(m)
	}
	e.update(func() {
		e.record.Note(d, time.Now())
		if e.exam != nil {
			e.exam.Note(d.ID, d.Response)
			if d.MaybeOccupied {
				e.exam.NoteMaybeOccupied(d.ID)
			}
		}
		switch {
		case d.Response == fitness.Ignored:
			e.refusal = "no response to MonitorStart for DN " + m.Device
		case d.Response.Accuses():
			e.refusal = fmt.Sprintf("MonitorStart for DN %s returns %s/%s", m.Device, m.Category, m.Value)
			e.occupancy.last = cmp.Or(vagueError(m), e.occupancy.last)
		}
	})
	e.wake.Raise()
}

// wasAccepted reports whether the state has had a monitor on a device, in any epoch, and no refusal since.
func (e *Examiner) wasAccepted(device string) bool {
	d, _ := e.o.Owner.View().Device(e.o.Switch, device)
	return d.GetMonitoredEpoch() != 0
}

// update makes a change under the lock, and announces a new condition.
func (e *Examiner) update(change func()) {
	e.mu.Lock()
	before := e.record.Condition()
	change()
	changed := e.record.Condition() != before
	e.mu.Unlock()
	if changed {
		e.wake.Raise()
		e.o.Owner.Changed()
	}
}

// Condition returns what is known of the connection's work.
func (e *Examiner) Condition() fitness.Condition {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record.Condition()
}

// Failure returns why the connection has failed, or nil.
func (e *Examiner) Failure() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// RetriesOften reports whether a device is one of the few that are to be retried often, because the
// switch refuses all monitors without blaming the devices.
func (e *Examiner) RetriesOften(device string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.record.Suspects(), func(d fitness.Device) bool { return d.ID == device && d.Response == fitness.Refused })
}

// RequireExam puts the connection in the stage UnderExam, unless it has a monitor.
func (e *Examiner) RequireExam() {
	if e.enabled {
		e.update(e.record.Presume)
	}
}

// RequestExam has a spare decide Status.Exam. With the active link's Status.Unmonitorable, it decides
// Status.ExamOfUnmonitorable instead.
func (e *Examiner) RequestExam(unmonitorable []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.requested == nil {
		e.requested = &spareExam{unmonitorable}
		e.wake.Raise()
	}
}

// describe adds the connection's work to a status. monitoring is since when a hot standby has had monitors.
func (e *Examiner) describe(s *Status, monitoring time.Time) {
	now := time.Now()
	e.mu.Lock()
	defer e.mu.Unlock()
	s.Unmonitorable = e.record.Unmonitorable(now)
	s.Exam, s.ExamOfUnmonitorable = e.proof(false), e.proof(true)
	if !monitoring.IsZero() {
		s.Path.Standby = e.record.Unbroken(monitoring, now)
	}
}

// proof returns what a spare has proved. The caller holds the lock.
func (e *Examiner) proof(ofDevices bool) selection.Proof {
	monitors := e.exam == nil && e.record.Condition() == fitness.Working
	steady := !ofDevices || e.record.Unbroken(e.began, time.Now()) >= fitness.Steady
	switch {
	case !e.enabled, monitors && steady:
		return selection.Proved
	case time.Since(e.result.at) < resultLife && e.result.ofDevices == ofDevices:
		return e.result.proof
	}
	return selection.Untried
}

// Run examines the connection. It returns Failure, after which the caller must close the connection, or
// nil if there is nothing more to examine.
func (e *Examiner) Run() error {
	if !e.enabled {
		return nil
	}
	for e.Failure() == nil {
		var again <-chan time.Time
		if e.step() {
			again = time.After(examinePause)
		}
		select {
		case <-again:
		case <-e.wake:
			if e.Condition() != fitness.Presumed {
				e.pause(examinePause)
			}
		case <-e.o.Conn.Done():
			return nil
		}
	}
	e.o.History.refusedWork.Store(true)
	e.o.History.Distrust()
	return e.Failure()
}

// pause reports false if the connection ends first.
func (e *Examiner) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-e.o.Conn.Done():
		return false
	}
}

// step does what is due, and reports whether it must be repeated although nothing changes.
func (e *Examiner) step() (again bool) {
	e.mu.Lock()
	condition, requested := e.record.Condition(), e.requested
	e.mu.Unlock()
	switch {
	case !e.o.Conn.Usable(): // the switch itself reports that it does no work
		return condition.NeedsExam()
	case condition == fitness.Lapsed && e.standbyCovers():
		e.fail(errMonitorsEnded)
	case condition.NeedsExam():
		e.resolveSuspicion()
	case requested != nil:
		e.proveSpare(requested)
	case e.knownHeadroom().requested:
		e.testHeadroom()
	}
	if e.Failure() != nil {
		return false
	}
	e.returnBorrowed()
	if e.HasDelayedFacts() {
		e.reviewDelayed(condition.NeedsExam())
		return true
	}
	return e.Condition().NeedsExam() || e.knownHeadroom().requested
}

func (e *Examiner) fail(err error) {
	e.update(func() {
		e.record.Conclude(fitness.Unfit, time.Now(), time.Now())
		if e.record.Condition() != fitness.Failed {
			return
		}
		e.err = err
		if !e.occupancy.claimedAt.IsZero() {
			e.o.History.failedWith.Store(new(e.occupancy.last))
		}
	})
}

// standbyCovers reports whether this is the active link, and a hot standby still has the monitors that it has
// lost. That standby has every event, whereas new monitors here would leave a gap. After an outage, the
// standby can be silent for longer than this link, so its retransmission is awaited.
func (e *Examiner) standbyCovers() bool {
	if !e.delayed.inEpoch() || !e.o.Owner.Settings().Hot {
		return false
	}
	began := time.Now()
	for {
		expected := e.o.Owner.ExpectsStandby() // first, so that one which resumes now is expected or covers
		covers, awaited := e.o.Owner.OtherCovers(began)
		if covers {
			return true
		}
		waited := time.Since(began)
		mayCover := expected && waited < silence.Longest || awaited && waited < coverWait
		if !mayCover || !e.pause(examinePause/4) {
			return false
		}
	}
}
