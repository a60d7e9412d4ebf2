package health

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/health/fitness"
	"github.com/holdline/holdline/linkd/links/selection"
)

// An exam starts monitors on a few devices, one after the other, until the switch accepts one. On a link
// that works it costs one MonitorStart and one MonitorStop.

const (
	// examGap is the least time between two exams of a connection.
	examGap = time.Second
	// examStagger is how long an exam waits for a response before it adds the next device.
	examStagger = 500 * time.Millisecond
	// examTimeouts times request_timeout bounds an exam. A slow switch's late response still counts.
	examTimeouts = 2
)

// resolveSuspicion decides whether the connection has failed.
func (e *Examiner) resolveSuspicion() {
	if !e.pause(time.Until(e.lastExam.Add(examGap))) || !e.Condition().NeedsExam() {
		return
	}
	began := time.Now()
	outcome := e.try(&fitness.Exam{Devices: e.sample(), Presumed: e.Condition() == fitness.Presumed}, 0)
	if outcome == fitness.Undecided || outcome == fitness.Unfit {
		return
	}
	e.o.History.refusedWork.Store(false)
	e.update(func() { e.record.Conclude(outcome, began, time.Now()) })
}

// proveSpare runs the exam that the leader has requested.
func (e *Examiner) proveSpare(request *spareExam) {
	ofDevices := len(request.devices) > 0
	t := &fitness.Exam{Devices: e.sample()}
	if ofDevices {
		t.Devices = e.refusedDevices(request.devices)
	}
	var dwell time.Duration
	if ofDevices || e.o.History.distrusted.Load() {
		dwell = fitness.Steady
	}
	proof := selection.Inconclusive
	outcome := e.try(t, dwell)
	if outcome == fitness.Passed || outcome == fitness.Contended && !ofDevices {
		proof = selection.Proved
	}
	e.update(func() {
		e.requested = nil
		e.result = spareResult{proof, ofDevices, time.Now()}
	})
	e.o.Owner.Changed()
}

// try runs an exam, and fails the connection if that is the outcome. A monitor must last for dwell. The
// outcome is Undecided if the connection ends.
func (e *Examiner) try(t *fitness.Exam, dwell time.Duration) fitness.Outcome {
	e.o.Owner.Listen(examSink{e})
	e.update(func() { e.exam = t })
	defer e.update(func() { e.exam = nil })
	outcome := e.startMonitors(t)
	outcome = e.explain(t, outcome)
	if outcome == fitness.Passed && dwell > 0 && e.pause(dwell) {
		outcome, _ = e.progress(t, true)
	}
	e.lastExam = time.Now()
	e.keepWitness(t, outcome)
	if outcome != fitness.Unfit {
		e.returnBorrowed()
		return outcome
	}
	e.mu.Lock()
	err := fmt.Errorf("%w: %s", driver.ErrRefusesWork, e.refusal)
	e.mu.Unlock()
	e.fail(err)
	return outcome
}

// startMonitors returns once the exam is decided. It repeats a request that has timed out.
func (e *Examiner) startMonitors(t *fitness.Exam) fitness.Outcome {
	end := time.Now().Add(examTimeouts * e.o.Owner.Settings().RequestTimeout)
	var open sync.Map // has the devices whose requests are outstanding
	var next time.Time
	for added := 0; e.o.Conn.Usable(); {
		outcome, devices := e.progress(t, time.Now().After(end))
		if outcome != fitness.Undecided {
			return outcome
		}
		awaits := func(d fitness.Device) bool { return d.Response == fitness.NoResponse || d.Response == fitness.Ignored }
		if added < len(devices) && (!time.Now().Before(next) || !slices.ContainsFunc(devices[:added], awaits)) {
			added++
			next = time.Now().Add(examStagger)
		}
		for _, d := range devices[:added] {
			if !awaits(d) {
				continue
			}
			if _, outstanding := open.LoadOrStore(d.ID, nil); !outstanding {
				e.borrowed[d.ID] = true
				e.o.Conn.StartMonitor(d.ID, func(bool) { open.Delete(d.ID) })
			}
		}
		select {
		case <-e.wake:
		case <-time.After(examinePause):
		case <-e.o.Conn.Done():
		}
	}
	return fitness.Undecided
}

// progress returns an exam's outcome and responses so far. Any monitor of the connection passes it.
func (e *Examiner) progress(t *fitness.Exam, expired bool) (fitness.Outcome, []fitness.Device) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.record.Runs() {
		return fitness.Passed, nil
	}
	return t.Outcome(expired), slices.Clone(t.Devices)
}

// isOnlyForExam reports whether a device is part of the exam that is under way, and no client wants its monitor.
func (e *Examiner) isOnlyForExam(device string) bool {
	v := e.o.Owner.View()
	if d, ok := v.Device(e.o.Switch, device); ok && v.Wanted(d) {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.exam != nil && slices.ContainsFunc(e.exam.Devices, func(d fitness.Device) bool { return d.ID == device })
}

// keepWitness remembers a device that has decided an exam, so that the next one does not depend on chance.
func (e *Examiner) keepWitness(t *fitness.Exam, outcome fitness.Outcome) {
	e.mu.Lock()
	i := slices.IndexFunc(t.Devices, func(d fitness.Device) bool {
		return d.Response == fitness.Started || outcome == fitness.Unfit && d.Accepted
	})
	e.mu.Unlock()
	if i >= 0 {
		e.o.History.witness.Store(new(t.Devices[i].ID))
	}
}

// returnBorrowed stops the monitors of exams that the connection has no other use for.
func (e *Examiner) returnBorrowed() {
	for device := range e.borrowed {
		if !e.o.Conn.HasMonitor(device) {
			continue
		}
		delete(e.borrowed, device)
		if e.keepsMonitor(device) {
			continue
		}
		stopped := make(chan struct{})
		e.o.Conn.StopMonitor(device, func() { close(stopped) })
		select {
		case <-stopped:
		case <-e.o.Conn.Done():
		}
	}
}

// keepsMonitor reports whether the active link or a hot standby takes charge of a monitor on a device.
func (e *Examiner) keepsMonitor(device string) bool {
	switch e.role() {
	case Standby:
		return false
	case HotStandby:
		v := e.o.Owner.View()
		d, _ := v.Device(e.o.Switch, device)
		return v.Reported(d) && v.Wanted(d) && !e.o.Owner.Released(device)
	}
	return true
}

// examSink discards the facts of a connection that is neither active nor a hot standby.
type examSink struct{ *Examiner }

func (s examSink) Submit(f *fsmpb.Fact)            { s.Observe(f) }
func (examSink) LastOrdinal() uint64               { return 0 }
func (examSink) AfterApplied(f func(applied bool)) { f(false) }

// SubmitRaw implements driver.Sink. It needs every event as a fact.
func (examSink) SubmitRaw(driver.RawEvent) bool { return false }
