package health

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/fitness"
	"github.com/holdline/holdline/linkd/links/internal/selection"
)

// A trial starts monitors on a few devices, one after the other, until the switch accepts one. On a link
// that works it costs one MonitorStart and one MonitorStop.

const (
	// trialGap is the least time between two trials of a connection.
	trialGap = time.Second
	// trialStagger is how long a trial waits for a response before it adds the next device.
	trialStagger = 500 * time.Millisecond
	// trialTimeouts times request_timeout bounds a trial. A slow switch's late response still counts.
	trialTimeouts = 2
)

// resolveSuspicion decides whether the connection has failed.
func (e *Examiner) resolveSuspicion() {
	if !e.pause(time.Until(e.lastTrial.Add(trialGap))) || !e.Condition().NeedsTrial() {
		return
	}
	began := time.Now()
	outcome := e.try(&fitness.Trial{Devices: e.sample(), Presumed: e.Condition() == fitness.Presumed}, 0)
	if outcome == fitness.Undecided || outcome == fitness.Unfit {
		return
	}
	e.o.History.refusedWork.Store(false)
	e.update(func() { e.record.Conclude(outcome, began, time.Now()) })
}

// proveSpare runs the trial that the leader has requested.
func (e *Examiner) proveSpare(request *spareTrial) {
	ofDevices := len(request.devices) > 0
	t := &fitness.Trial{Devices: e.sample()}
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

// try runs a trial, and fails the connection if that is the outcome. A monitor must last for dwell. The
// outcome is Undecided if the connection ends.
func (e *Examiner) try(t *fitness.Trial, dwell time.Duration) fitness.Outcome {
	e.o.Owner.Listen(trialSink{e})
	e.update(func() { e.trial = t })
	defer e.update(func() { e.trial = nil })
	outcome := e.startMonitors(t)
	outcome = e.explain(t, outcome)
	if outcome == fitness.Passed && dwell > 0 && e.pause(dwell) {
		outcome, _ = e.progress(t, true)
	}
	e.lastTrial = time.Now()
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

// startMonitors returns once the trial is decided. It repeats a request that has timed out.
func (e *Examiner) startMonitors(t *fitness.Trial) fitness.Outcome {
	end := time.Now().Add(trialTimeouts * e.o.Owner.Settings().RequestTimeout)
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
			next = time.Now().Add(trialStagger)
		}
		for _, d := range devices[:added] {
			if !awaits(d) {
				continue
			}
			if _, outstanding := open.LoadOrStore(d.ID, nil); !outstanding {
				e.borrowed[d.ID] = true
				e.o.Conn.Watch(d.ID, func(bool) { open.Delete(d.ID) })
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

// progress returns a trial's outcome and responses so far. Any monitor of the connection passes it.
func (e *Examiner) progress(t *fitness.Trial, expired bool) (fitness.Outcome, []fitness.Device) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.record.Runs() {
		return fitness.Passed, nil
	}
	return t.Outcome(expired), slices.Clone(t.Devices)
}

// isOnlyForTrial reports whether a device is part of the trial that is under way, and no client wants its monitor.
func (e *Examiner) isOnlyForTrial(device string) bool {
	v := e.o.Owner.View()
	if d, ok := v.Device(e.o.Switch, device); ok && v.Wanted(d) {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.trial != nil && slices.ContainsFunc(e.trial.Devices, func(d fitness.Device) bool { return d.ID == device })
}

// keepWitness remembers a device that has decided a trial, so that the next one does not depend on chance.
func (e *Examiner) keepWitness(t *fitness.Trial, outcome fitness.Outcome) {
	e.mu.Lock()
	i := slices.IndexFunc(t.Devices, func(d fitness.Device) bool {
		return d.Response == fitness.Started || outcome == fitness.Unfit && d.Accepted
	})
	e.mu.Unlock()
	if i >= 0 {
		e.o.History.witness.Store(new(t.Devices[i].ID))
	}
}

// returnBorrowed stops the monitors of trials that the connection has no other use for.
func (e *Examiner) returnBorrowed() {
	for device := range e.borrowed {
		if !e.o.Conn.Watches(device) {
			continue
		}
		delete(e.borrowed, device)
		if e.keepsMonitor(device) {
			continue
		}
		stopped := make(chan struct{})
		e.o.Conn.Unwatch(device, func() { close(stopped) })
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

// trialSink discards the facts of a connection that is neither active nor a hot standby.
type trialSink struct{ *Examiner }

func (s trialSink) Fact(f *fsmpb.Fact)         { s.Observe(f) }
func (trialSink) Last() uint64                 { return 0 }
func (trialSink) Settled(f func(applied bool)) { f(false) }
