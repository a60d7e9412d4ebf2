package health

import (
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/health/fitness"
)

// Some switches allow one monitor per device, and refuse a second with resourceBusy or generic. A server
// that has lost its PBX gives the same errors. The active link's own monitor explains such a refusal, if
// the server does other work: it starts another monitor, or returns a device snapshot.

// vagueError returns a refusal's error if it could mean that the device has a monitor, and otherwise "".
func vagueError(m *fsmpb.UpstreamMonitor) string {
	if m.Value != "resourceBusy" && m.Value != "generic" {
		return ""
	}
	return m.Category + "/" + m.Value
}

// occupancy is a connection's knowledge of such refusals. The examiner's lock guards it.
type occupancy struct {
	// last is the last vague error in this epoch, or before the first.
	last string
	// confirmed is the error that the switch is known to use for a monitored device; empty: none is.
	confirmed string
	// claimedAt is the start of the connection's epoch; zero: it has none.
	claimedAt time.Time
	// snapshotOf is the device whose snapshot an exam awaits, and snapshotWorked the result of the last one.
	snapshotOf     string
	snapshotWorked bool
}

// Occupied reports whether a refusal is due to the previous link's monitor, which outlasts the claim for
// a moment. The active link then retries it like one for a limit. m may be nil.
func (e *Examiner) Occupied(m *fsmpb.UpstreamMonitor) bool {
	if m == nil || vagueError(m) == "" {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return vagueError(m) == e.occupancy.confirmed && time.Since(e.occupancy.claimedAt) < fitness.Steady
}

func (e *Examiner) classify(m *fsmpb.UpstreamMonitor) fitness.Response {
	if e.Occupied(m) {
		return fitness.Occupied
	}
	return fitness.Classify(m)
}

// mayBeOccupied reports whether another link's monitor could explain a refusal. It cannot if this link has
// failed with the same error while it was the active one.
func (e *Examiner) mayBeOccupied(m *fsmpb.UpstreamMonitor) bool {
	failedWith := e.o.History.failedWith.Load()
	if vagueError(m) == "" || e.delayed.inEpoch() || failedWith != nil && *failedWith == vagueError(m) {
		return false
	}
	v := e.o.Owner.View()
	sw, _ := v.Switch(e.o.Switch)
	d, _ := v.Device(e.o.Switch, m.Device)
	return sw.GetLinkUp() && v.Reported(d)
}

// mayBeLimit reports whether a limit on monitors could explain a refusal. A vague error for a device that has
// had a monitor counts only if the server does other work.
func (e *Examiner) mayBeLimit(m *fsmpb.UpstreamMonitor) bool {
	switch response := fitness.Classify(m); {
	case response == fitness.Occupied, response == fitness.Limited:
		return true
	case vagueError(m) == "":
		return false
	case !e.wasAccepted(m.Device):
		return true
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.record.Runs() || vagueError(m) == e.occupancy.confirmed
}

// explain returns Contended for an Unfit exam that the active link's monitors explain.
func (e *Examiner) explain(t *fitness.Exam, outcome fitness.Outcome) fitness.Outcome {
	e.mu.Lock()
	device, err := t.MaybeOccupied(), e.occupancy.last
	e.mu.Unlock()
	if device == "" {
		return outcome
	}
	if outcome == fitness.Unfit && e.snapshotWorks(device) {
		outcome = fitness.Contended
	}
	if outcome == fitness.Passed || outcome == fitness.Contended {
		e.update(func() { e.occupancy.confirmed = err })
	}
	return outcome
}

// snapshotWorks requests a device's snapshot, which takeSnapshot keeps out of the Raft log.
func (e *Examiner) snapshotWorks(device string) (worked bool) {
	e.update(func() { e.occupancy.snapshotOf, e.occupancy.snapshotWorked = device, false })
	done := make(chan struct{})
	e.o.Conn.Snapshot(device, driver.SnapshotOptions{Early: true}, func(bool) { close(done) })
	select {
	case <-done:
	case <-e.o.Conn.Done():
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.occupancy.snapshotOf = ""
	return e.occupancy.snapshotWorked
}

// takeSnapshot reports whether a snapshot is the one that an exam awaits.
func (e *Examiner) takeSnapshot(s *fsmpb.DeviceSnapshot) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if s.Device != e.occupancy.snapshotOf {
		return false
	}
	e.occupancy.snapshotOf = ""
	e.occupancy.snapshotWorked = s.Error == "" || strings.HasSuffix(s.Error, "/serviceNotSupported")
	return true
}
