package health

import (
	"maps"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/health/fitness"
)

// Once the end of a monitor is committed, its device has a gap, and every standby drops its anchor. So the
// active link delays such facts until it is clear whether the device or the link is at fault. If the link
// fails, they are never committed, and it ends like a link whose connection was cut.

const (
	// A server may end its monitors one by one. While other monitors run, the facts wait for delayQuiet
	// after the last end, and for delayLimit at most.
	delayQuiet = 2 * time.Second
	delayLimit = 5 * time.Second
	// restartPause is the least time between two new monitors on a device whose facts are delayed.
	restartPause = time.Second
)

// BeginEpoch allows facts to be delayed. commit receives those that are released, in the connection's turn.
func (e *Examiner) BeginEpoch(commit func(*fsmpb.Fact)) {
	e.update(func() {
		e.occupancy.claimedAt, e.occupancy.last = time.Now(), ""
		if e.occupancy.confirmed != "" { // the previous link's monitors caused them
			e.record.ForgetRefusals()
		}
	})
	e.delayed.setEpoch(commit)
}

// EndEpoch releases the delayed facts of a connection that is about to be claimed again.
func (e *Examiner) EndEpoch() {
	e.o.Conn.WithEventLock(func() {
		e.delayed.release()
		e.delayed.setEpoch(nil)
	})
}

// HasDelayedFacts reports whether any fact is delayed.
func (e *Examiner) HasDelayedFacts() bool { return !e.delayed.empty() }

// treatment is what becomes of a claimed connection's fact.
type treatment int

const (
	commitNow treatment = iota
	// commitAfterDelayed releases the delayed facts first.
	commitAfterDelayed
	delay
	discard
)

// Admit reports whether the caller is to commit a fact now. It must follow Observe, in the same turn.
func (e *Examiner) Admit(f *fsmpb.Fact) bool {
	switch e.treatmentOf(f) {
	case discard:
		return false
	case delay:
		e.delayed.add(f)
		e.wake.Raise() // Run may have looked before the claim was complete
		return false
	case commitAfterDelayed:
		e.delayed.release()
	}
	return true
}

func (e *Examiner) treatmentOf(f *fsmpb.Fact) treatment {
	switch {
	case !e.enabled:
	case f.GetMonitor() != nil && e.delayed.inEpoch():
		return e.treatmentOfMonitor(f.GetMonitor())
	case f.GetStatus().GetStatus() == fsm.StatusDisabled && e.Condition() == fitness.Lapsed && e.HasDelayedFacts():
		return discard // the link ends with this status, which would mark the same gaps
	}
	return commitNow
}

func (e *Examiner) treatmentOfMonitor(m *fsmpb.UpstreamMonitor) treatment {
	response, inDoubt := e.classify(m), e.Condition().NeedsExam()
	switch {
	case response >= fitness.Ignored && e.isOnlyForExam(m.Device):
		return discard
	case response == fitness.Ignored && inDoubt: // the verdict will take too long for the clients
		return commitAfterDelayed
	case response == fitness.Ended:
		return delay
	case response.Accuses() && e.delayed.has(m.Device):
		return delay
	case response.Accuses() && inDoubt && e.wasAccepted(m.Device):
		return delay
	case e.delayed.has(m.Device): // a device's facts keep their order
		return commitAfterDelayed
	}
	return commitNow
}

// reviewDelayed releases the facts if the link has just passed an exam, or if they have waited long enough.
// Otherwise it starts one ended monitor again, whose success releases them.
func (e *Examiner) reviewDelayed(afterExam bool) {
	switch {
	case e.Condition().NeedsExam():
	case afterExam || e.delayed.expired():
		e.o.Conn.WithEventLock(func() {
			if c := e.Condition(); c.Usable() && !c.NeedsExam() {
				e.delayed.release()
			}
		})
	default:
		if device, ok := e.delayed.nextRestart(); ok {
			e.o.Conn.StartMonitor(device, func(bool) {})
		}
	}
}

// delayedFacts is the queue of an epoch's facts about ended and refused monitors. Facts enter and leave
// it only in the connection's turn.
type delayedFacts struct {
	mu     sync.Mutex
	commit func(*fsmpb.Fact) // nil: the connection has no epoch
	facts  []*fsmpb.Fact
	// devices has the devices of facts. The value is true if the monitor is still to be started again.
	devices map[string]bool
	// first is when the first of the facts arrived, and lastEnd the last end of a monitor.
	first, lastEnd time.Time
	// restarted has the time of each device's last new monitor within restartPause.
	restarted map[string]time.Time
}

func (d *delayedFacts) setEpoch(commit func(*fsmpb.Fact)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.commit = commit
	d.restarted = make(map[string]time.Time)
}

func (d *delayedFacts) inEpoch() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.commit != nil
}

func (d *delayedFacts) empty() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.facts) == 0
}

func (d *delayedFacts) has(device string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, ok := d.devices[device]
	return ok
}

func (d *delayedFacts) expired() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(d.lastEnd) >= delayQuiet || time.Since(d.first) >= delayLimit
}

func (d *delayedFacts) add(f *fsmpb.Fact) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.facts) == 0 {
		d.first = time.Now()
		d.devices = make(map[string]bool)
	}
	m := f.GetMonitor()
	if m.Ended {
		d.lastEnd = time.Now()
	}
	d.facts = append(d.facts, f)
	d.devices[m.Device] = m.Ended
}

// release commits the facts. It does so without the lock, because it may wait for the Raft log.
func (d *delayedFacts) release() {
	d.mu.Lock()
	facts, commit := d.facts, d.commit
	d.facts, d.devices = nil, nil
	d.mu.Unlock()
	for _, f := range facts {
		commit(f)
	}
}

// nextRestart returns a device whose monitor is to be started again now.
func (d *delayedFacts) nextRestart() (device string, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.restarted, func(_ string, at time.Time) bool { return time.Since(at) >= restartPause })
	for device, due := range d.devices {
		if due && d.restarted[device].IsZero() {
			d.devices[device] = false
			d.restarted[device] = time.Now()
			return device, true
		}
	}
	return "", false
}
