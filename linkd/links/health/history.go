package health

import "sync/atomic"

// History is a link's memory of refused work and monitors, which outlives its connections. The zero value has none.
type History struct {
	// refusedWork is Status.RefusedWork.
	refusedWork atomic.Bool
	// distrusted is true if the link has ever failed, or has been left for its monitors.
	distrusted atomic.Bool
	// failedWith is the vague error with which the link last failed while it was active: see occupied.go.
	failedWith atomic.Pointer[string]
	// displaces is true if the switch has ended a monitor of a test for headroom. That test is then a gap itself, so
	// it is never repeated.
	displaces atomic.Bool
	// witness is the device that decided the last exam, with which the next one begins.
	witness atomic.Pointer[string]
}

// Status returns the status of a link that has no connection.
func (h *History) Status(stage Stage) Status {
	return Status{Stage: stage, RefusedWork: h.refusedWork.Load()}
}

// Distrust requires that a monitor lasts for fitness.Steady before it proves the link as a spare.
func (h *History) Distrust() { h.distrusted.Store(true) }
