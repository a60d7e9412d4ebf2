package links

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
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
	// A trial has up to this many devices of each kind: accepted, wanted, and any other.
	trialDevices = 3
)

// resolveSuspicion decides whether the connection has failed.
func (e *examiner) resolveSuspicion() {
	if !e.pause(time.Until(e.lastTrial.Add(trialGap))) || !e.condition().NeedsTrial() {
		return
	}
	began := time.Now()
	outcome := e.try(&fitness.Trial{Devices: e.sample(), Presumed: e.condition() == fitness.Presumed}, 0)
	if outcome == fitness.Undecided || outcome == fitness.Unfit {
		return
	}
	e.l.mu.Lock()
	e.l.refusals.failed = false
	e.l.mu.Unlock()
	e.update(func() { e.record.Conclude(outcome, began, time.Now()) })
}

// proveSpare runs the trial that the leader has requested.
func (e *examiner) proveSpare(request *spareTrial) {
	ofDevices := len(request.devices) > 0
	t := &fitness.Trial{Devices: e.sample()}
	if ofDevices {
		t.Devices = e.refusedDevices(request.devices)
	}
	e.l.mu.Lock()
	var dwell time.Duration
	if ofDevices || e.l.refusals.distrusted {
		dwell = fitness.Steady
	}
	e.l.mu.Unlock()
	proof := selection.Inconclusive
	outcome := e.try(t, dwell)
	if outcome == fitness.Passed || outcome == fitness.Contended && !ofDevices {
		proof = selection.Proved
	}
	e.update(func() { e.requested, e.proof = nil, spareProof{proof, ofDevices, time.Now()} })
	e.l.m.wake()
}

// try runs a trial, and fails the connection if that is the outcome. A monitor must last for dwell. The
// outcome is Undecided if the connection ends.
func (e *examiner) try(t *fitness.Trial, dwell time.Duration) fitness.Outcome {
	e.l.listen(e)
	e.update(func() { e.trial = t })
	defer e.update(func() { e.trial = nil })
	outcome := e.startMonitors(t)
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
func (e *examiner) startMonitors(t *fitness.Trial) fitness.Outcome {
	end := time.Now().Add(trialTimeouts * e.l.config.Load().settings.RequestTimeout)
	var open sync.Map // has the devices whose requests are outstanding
	var next time.Time
	for added := 0; e.conn.Usable(); {
		outcome, devices := e.progress(t, time.Now().After(end))
		if outcome != fitness.Undecided {
			return outcome
		}
		awaits := func(d fitness.Device) bool { return d.Response == fitness.NoResponse || d.Response == fitness.Ignored }
		if added < len(devices) && (!time.Now().Before(next) || !slices.ContainsFunc(devices[:added], awaits)) {
			added, next = added+1, time.Now().Add(trialStagger)
		}
		for _, d := range devices[:added] {
			if !awaits(d) {
				continue
			}
			if _, outstanding := open.LoadOrStore(d.ID, nil); !outstanding {
				e.borrowed[d.ID] = true
				e.conn.Watch(d.ID, func(bool) { open.Delete(d.ID) })
			}
		}
		select {
		case <-e.wake:
		case <-time.After(examinePause):
		case <-e.conn.Done():
		}
	}
	return fitness.Undecided
}

// progress returns a trial's outcome and responses so far. Any monitor of the connection passes it.
func (e *examiner) progress(t *fitness.Trial, expired bool) (fitness.Outcome, []fitness.Device) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.record.Runs() {
		return fitness.Passed, nil
	}
	return t.Outcome(expired), slices.Clone(t.Devices)
}

// tries reports whether a device is part of the trial that is under way.
func (e *examiner) tries(device string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.trial != nil && slices.ContainsFunc(e.trial.Devices, func(d fitness.Device) bool { return d.ID == device })
}

// keepWitness remembers a device that has decided a trial, so that the next one does not depend on chance.
func (e *examiner) keepWitness(t *fitness.Trial, outcome fitness.Outcome) {
	e.mu.Lock()
	i := slices.IndexFunc(t.Devices, func(d fitness.Device) bool {
		return d.Response == fitness.Started || outcome == fitness.Unfit && d.Accepted
	})
	e.mu.Unlock()
	if i >= 0 {
		e.l.mu.Lock()
		e.l.refusals.witness = t.Devices[i].ID
		e.l.mu.Unlock()
	}
}

// returnBorrowed stops the monitors of trials that the connection has no other use for.
func (e *examiner) returnBorrowed() {
	for device := range e.borrowed {
		if !e.conn.Watches(device) {
			continue
		}
		delete(e.borrowed, device)
		if e.l.keepsMonitor(device) {
			continue
		}
		stopped := make(chan struct{})
		e.conn.Unwatch(device, func() { close(stopped) })
		select {
		case <-stopped:
		case <-e.conn.Done():
		}
	}
}

// keepsMonitor reports whether a tenure or a hot standby takes charge of a monitor on a device.
func (l *link) keepsMonitor(device string) bool {
	v, sw := l.m.o.Replica.View(), l.config.Load().Switch
	d, _ := v.Device(sw, device)
	shared := v.Reported(d) && v.Wanted(d) && l.m.released.end(sw, device).IsZero()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tenure != nil || l.standby != nil && shared
}

// sample returns the devices of a trial: first those that the switch has accepted before, then those that
// are wanted. Others follow, so that a link is not blamed for the few phones that clients monitor.
func (e *examiner) sample() []fitness.Device {
	v, sw := e.l.m.o.Replica.View(), e.l.config.Load().Switch
	var accepted, wanted, others []string
	for d := range v.Devices(sw) {
		switch {
		case d.MonitoredEpoch != 0:
			accepted = append(accepted, d.Id)
		case v.Wanted(d):
			wanted = append(wanted, d.Id)
		case d.Provisioned:
			others = append(others, d.Id)
		}
	}
	var s deviceList
	e.l.mu.Lock()
	witness := e.l.refusals.witness
	e.l.mu.Unlock()
	if _, known := v.Device(sw, witness); known {
		s.add(true, witness)
	}
	s.add(true, pick(accepted)...)
	e.mu.Lock()
	for _, d := range e.record.Suspects() {
		if d.Accepted {
			s.add(true, d.ID)
		}
	}
	e.mu.Unlock()
	s.add(false, pick(wanted)...)
	s.add(false, pick(others)...)
	return s
}

// refusedDevices returns the given devices, and some more that the active link was refused.
func (e *examiner) refusedDevices(given []string) []fitness.Device {
	var refused []string
	for d := range e.l.m.o.Replica.View().Refused(e.l.config.Load().Switch) {
		refused = append(refused, d.Id)
	}
	var s deviceList
	s.add(false, given...)
	s.add(false, pick(refused)...)
	return s
}

// deviceList has each device once.
type deviceList []fitness.Device

func (s *deviceList) add(accepted bool, ids ...string) {
	for _, id := range ids {
		if !slices.ContainsFunc(*s, func(d fitness.Device) bool { return d.ID == id }) {
			*s = append(*s, fitness.Device{ID: id, Accepted: accepted})
		}
	}
}

// pick returns up to trialDevices IDs, spread evenly from a random one. Neighbouring DNs often fail together.
func pick(ids []string) (picked []string) {
	if len(ids) <= trialDevices {
		return ids
	}
	first := rand.IntN(len(ids))
	for i := range trialDevices {
		picked = append(picked, ids[(first+i*len(ids)/trialDevices)%len(ids)])
	}
	return picked
}

// listen has a connection without a sink deliver its facts to its examiner.
func (l *link) listen(e *examiner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.exam == e && l.tenure == nil && l.standby == nil {
		e.conn.Lead(trialSink{e})
	}
}

// trialSink discards the facts of a connection that is neither active nor a hot standby.
type trialSink struct{ *examiner }

func (s trialSink) Fact(f *fsmpb.Fact)         { s.observe(f) }
func (trialSink) Last() uint64                 { return 0 }
func (trialSink) Settled(f func(applied bool)) { f(false) }

// isWanted reports whether the state wants a monitor on a device of the link's switch.
func (l *link) isWanted(v *fsm.State, device string) bool {
	d, ok := v.Device(l.config.Load().Switch, device)
	return ok && v.Wanted(d)
}
