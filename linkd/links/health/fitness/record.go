package fitness

import (
	"slices"
	"time"
)

// Condition is what is known of a connection's work.
type Condition int

// The conditions.
const (
	// Idle means that no monitor runs, and that no exam is due.
	Idle Condition = iota
	// Working means that a monitor runs.
	Working
	// Doubted means that no monitor runs, and that the switch has refused a device that it accepted before.
	Doubted
	// Lapsed means that the switch has ended the last monitor.
	Lapsed
	// Presumed means that this link or another has failed earlier, so that the connection must prove itself.
	Presumed
	// Failed is final.
	Failed
)

// NeedsExam reports whether only an exam or a new monitor ends the condition.
func (c Condition) NeedsExam() bool { return c == Doubted || c == Lapsed || c == Presumed }

// Usable reports whether the connection may be selected, and may count as a standby.
func (c Condition) Usable() bool { return c == Idle || c == Working || c == Doubted }

const (
	// Steady is how long monitors must last. A switch that ends them all again sooner is not doing its work.
	Steady = 5 * time.Second
	// examRespite is how long after an exam a refusal causes no further one.
	examRespite = 10 * time.Second
	// A refused device counts as trouble from troubleDelay after its first refusal, by when another
	// device would have been accepted, until troubleMemory after its last.
	troubleDelay  = time.Second
	troubleMemory = 90 * time.Second
	maxTroubles   = 3
)

// Record follows the monitors of one connection. The zero value is Idle.
type Record struct {
	running map[string]bool
	// suspicion is the condition unless it is Idle. It is never Working, and only an exam or a monitor lowers it.
	suspicion Condition
	// troubles has the first devices that were ended or refused since a monitor last ran.
	troubles []trouble

	runningSince, triedAt time.Time
	// lapsedAt is the last end of all monitors, and relapsedAt the last that came within Steady of another.
	lapsedAt, relapsedAt time.Time
	lapsedDevice         string
}

type trouble struct {
	Device
	first, last time.Time
}

// Condition returns the connection's present condition.
func (r *Record) Condition() Condition {
	if r.suspicion == Idle && len(r.running) > 0 {
		return Working
	}
	return r.suspicion
}

// Runs reports whether any monitor runs.
func (r *Record) Runs() bool { return len(r.running) > 0 }

// Unbroken returns for how much of the time since some moment the switch has left the monitors running.
func (r *Record) Unbroken(since, now time.Time) time.Duration {
	switch {
	case r.lapsedAt.Before(since):
		return now.Sub(since)
	case r.Runs():
		return now.Sub(r.runningSince)
	}
	return 0
}

// Note records a response.
func (r *Record) Note(d Device, now time.Time) {
	if d.Response == Started {
		r.start(d.ID, now)
		return
	}
	wasRunning := r.running[d.ID]
	delete(r.running, d.ID)
	switch {
	case r.Runs():
	case d.Response == Ended && wasRunning:
		r.lapse(d.ID, now)
	case d.Response == Forbidden:
		r.noteTrouble(d, now)
	case d.Response.Accuses():
		r.noteTrouble(d, now)
		if d.Accepted && now.Sub(r.triedAt) >= examRespite {
			r.suspicion = max(r.suspicion, Doubted)
		}
	}
}

func (r *Record) start(device string, now time.Time) {
	if !r.Runs() {
		r.running, r.runningSince, r.troubles = make(map[string]bool), now, nil
	}
	r.running[device] = true
	if r.suspicion < Presumed {
		r.suspicion = Idle
	}
}

func (r *Record) lapse(device string, now time.Time) {
	if now.Sub(r.lapsedAt) < Steady {
		r.relapsedAt = now
	}
	r.lapsedAt, r.lapsedDevice = now, device
	r.suspicion = max(r.suspicion, Lapsed)
	r.noteTrouble(Device{ID: device, Accepted: true, Response: Ended}, now)
}

func (r *Record) noteTrouble(d Device, now time.Time) {
	r.troubles = slices.DeleteFunc(r.troubles, func(t trouble) bool { return now.Sub(t.last) > troubleMemory })
	i := slices.IndexFunc(r.troubles, func(t trouble) bool { return t.ID == d.ID })
	switch {
	case i >= 0:
		r.troubles[i].Response, r.troubles[i].last = d.Response, now
	case len(r.troubles) < maxTroubles:
		r.troubles = append(r.troubles, trouble{d, now, now})
	}
}

// Restarted records that the switch has announced the end of all monitors, which is no fault of the link.
func (r *Record) Restarted() { r.running = nil }

// Presume requires an exam of a connection that has no monitor.
func (r *Record) Presume() {
	if !r.Runs() {
		r.suspicion = max(r.suspicion, Presumed)
	}
}

// Conclude records the outcome of an exam that began at some time.
func (r *Record) Conclude(o Outcome, began, now time.Time) {
	r.triedAt = now
	switch {
	case o == Unfit && !r.Runs():
		r.suspicion = Failed
	case r.suspicion == Failed:
	case o == Passed && !r.Runs() && r.lapsedAt.After(began): // the monitor did not last
		r.suspicion = Lapsed
	default:
		r.suspicion = Idle
	}
}

// ForgetRefusals discards the refusals so far, because their cause has ended.
func (r *Record) ForgetRefusals() { r.troubles = nil }

// Suspects returns the first devices that the switch has ended or refused since a monitor last ran.
func (r *Record) Suspects() (devices []Device) {
	for _, t := range r.troubles {
		devices = append(devices, t.Device)
	}
	return devices
}

// Unmonitorable returns devices if the connection delivers nothing although it has not failed: the switch refuses
// every device, or ends all monitors again and again. A link that can monitor one of them is better.
func (r *Record) Unmonitorable(now time.Time) (devices []string) {
	if now.Sub(r.relapsedAt) < Steady {
		return []string{r.lapsedDevice}
	}
	for _, t := range r.troubles {
		if now.Sub(t.first) >= troubleDelay && now.Sub(t.last) <= troubleMemory {
			devices = append(devices, t.ID)
		}
	}
	return devices
}
