package health

import "time"

// A planned move to a warm standby loses no event only if the switch accepts a second monitor on every device
// meanwhile. Limits can apply per device or in total, so only those monitors themselves can show that. An
// automatic move therefore starts and stops them beforehand.

const (
	// displacementWait is how long the first of those monitors must last. Some switches end a device's monitor
	// for a newer one, and the active link takes its own back within this time.
	displacementWait = 2 * time.Second
	// A failed test is repeated after firstHeadroomRetry, and then after doubling pauses up to lastHeadroomRetry.
	// It occupies all free monitors for a moment.
	firstHeadroomRetry, lastHeadroomRetry = time.Minute, time.Hour
)

// headroom is what a warm standby knows of the switch's room for its monitors. The examiner's lock guards it.
type headroom struct {
	requested bool
	// provedAt is the end of the last test, if that has passed.
	provedAt time.Time
	// retryAt is the end of the pause after the last test, if that has failed. pause is its length.
	retryAt time.Time
	pause   time.Duration
}

func (h headroom) isProved() bool { return time.Since(h.provedAt) < resultLife }

func (e *Examiner) lacksHeadroom(h headroom) bool {
	return e.o.History.displaces.Load() || time.Now().Before(h.retryAt)
}

// TestHeadroom has a warm standby find out whether an automatic move to it would be a gap, unless it has a
// recent result. The caller must repeat the call while it wants the move, and reads the result in Status.Path.
// Other connections ignore it.
func (e *Examiner) TestHeadroom() {
	if !e.isWarmStandby() {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if h := &e.headroom; !h.requested && !h.isProved() && !e.lacksHeadroom(*h) {
		h.requested = true
		e.wake.Raise()
	}
}

func (e *Examiner) isWarmStandby() bool {
	return e.enabled && e.role() == Standby && !e.o.Owner.Settings().Hot
}

func (e *Examiner) knownHeadroom() headroom {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.headroom
}

// testHeadroom publishes its result only after it has stopped its monitors, which the move starts again.
func (e *Examiner) testHeadroom() {
	e.o.Owner.Listen(examSink{e})
	accepted := e.borrowActiveMonitors()
	e.returnBorrowed()
	e.update(func() {
		if accepted {
			e.headroom = headroom{provedAt: time.Now()}
			return
		}
		pause := min(max(2*e.headroom.pause, firstHeadroomRetry), lastHeadroomRetry)
		e.headroom = headroom{retryAt: time.Now().Add(pause), pause: pause}
	})
	e.o.Owner.Changed()
}

// borrowActiveMonitors starts the active link's monitors one after the other. It stops at the first that the
// switch refuses or ends, and when the connection is selected.
func (e *Examiner) borrowActiveMonitors() (accepted bool) {
	v, isFirst := e.o.Owner.View(), true
	for d := range v.Devices(e.o.Switch) {
		if !v.Reported(d) || !v.Wanted(d) {
			continue
		}
		if !e.isWarmStandby() || !e.borrow(d.Id) {
			return false
		}
		if isFirst && e.pause(displacementWait) && !e.o.Conn.HasMonitor(d.Id) {
			e.o.History.displaces.Store(true)
			return false
		}
		isFirst = false
	}
	return true
}

// borrow starts a monitor that returnBorrowed will stop, and reports whether the switch has accepted it.
func (e *Examiner) borrow(device string) bool {
	e.borrowed[device] = true
	done := make(chan struct{})
	e.o.Conn.StartMonitor(device, func(bool) { close(done) })
	select {
	case <-done:
	case <-e.o.Conn.Done():
	}
	return e.o.Conn.HasMonitor(device)
}
