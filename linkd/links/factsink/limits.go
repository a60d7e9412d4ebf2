package factsink

import (
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// LimitRetries is how many refusals for a limit on monitors stay out of the Raft log. The standbys make
// room meanwhile, and the active link repeats its MonitorStart.
const LimitRetries = 3

// CSTA error values for a limit on monitors.
const (
	objectLimit   = "objectMonitorLimitExceeded"
	overallLimit  = "overallMonitorLimitExceeded"
	resourceLimit = "resourceLimitExceeded"
)

// LimitRefusal describes the refusals for a limit since a device last had a monitor.
type LimitRefusal struct {
	Count int
	// PerDevice is true if the last one was for the device's own limit.
	PerDevice bool
}

type limitRefusals struct {
	mu       sync.Mutex
	byDevice map[string]LimitRefusal
}

// note takes the result of a MonitorStart, or nil, and reports whether it is a refusal that will be retried.
// occupied is true if its error stands for objectLimit on this switch.
func (l *limitRefusals) note(m *fsmpb.UpstreamMonitor, occupied bool) (retried bool) {
	if m == nil || m.Unanswered {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	perDevice := occupied || m.Value == objectLimit
	if !perDevice && m.Value != overallLimit && m.Value != resourceLimit {
		delete(l.byDevice, m.Device)
		return false
	}
	if l.byDevice == nil {
		l.byDevice = make(map[string]LimitRefusal)
	}
	r := LimitRefusal{Count: l.byDevice[m.Device].Count + 1, PerDevice: perDevice}
	l.byDevice[m.Device] = r
	return r.Count <= LimitRetries
}

// LimitRefusal returns a device's refusals in this epoch.
func (s *Sink) LimitRefusal(device string) LimitRefusal {
	s.limits.mu.Lock()
	defer s.limits.mu.Unlock()
	return s.limits.byDevice[device]
}
