package links

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

// Many switches limit their monitors, per device or in all. The active link gets them first: a
// standby starts a monitor only after the active link has its own, and releases its monitors when
// the switch refuses one to the active link for a limit.
const (
	// releaseTime is how long a standby does without a released monitor before it tries again.
	releaseTime = 10 * time.Minute
	// The active link repeats a MonitorStart that was refused for a limit, with a doubling pause,
	// before its clients receive the refusal.
	limitRetries = 3
	limitPause   = 200 * time.Millisecond
)

// CSTA error values for a limit on monitors.
const (
	objectLimit   = "objectMonitorLimitExceeded"
	overallLimit  = "overallMonitorLimitExceeded"
	resourceLimit = "resourceLimitExceeded"
)

// limitRefusal describes the refusals for a limit since a device last had a monitor.
type limitRefusal struct {
	count     int
	perDevice bool // the last one was for the device's own limit
}

// withholdsRefusal notes what became of a MonitorStart of the active link, and reports whether it
// is a refusal that stays out of the Raft log.
func (s *factSink) withholdsRefusal(m *fsmpb.UpstreamMonitor) bool {
	if m == nil || m.Unanswered {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Value != objectLimit && m.Value != overallLimit && m.Value != resourceLimit {
		delete(s.refusals, m.Device)
		return false
	}
	r := limitRefusal{s.refusals[m.Device].count + 1, m.Value == objectLimit}
	s.refusals[m.Device] = r
	return r.count <= limitRetries
}

func (s *factSink) limitRefusal(device string) limitRefusal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refusals[device]
}

// refusedForLimit has the standbys make room for a monitor, and schedules its next attempt.
func (m *monitors) refusedForLimit(device string, j *job, r limitRefusal) {
	if r.count <= limitRetries {
		j.fails, j.again = 0, time.Now().Add(limitPause<<(r.count-1))
	}
	if m.a.settings.Standby == Hot {
		m.release.All = m.release.All || !r.perDevice
		m.release.Devices = append(m.release.Devices, device)
	}
}

// requestRelease sends the release that is due to all nodes.
func (m *monitors) requestRelease(ctx context.Context) {
	a, r := m.a, m.release
	if len(r.Devices) == 0 {
		return
	}
	if r.Switch, m.release = a.sw, (placement.Release{}); r.All {
		r.Devices = nil
	}
	if !m.warned {
		m.warned = true
		a.log.Warn("monitor limit reached: hot standbys release their monitors")
	}
	a.m.released.add(&r)
	for n := range a.m.o.Replica.View().CoreNodes() {
		if n.Id != a.m.o.NodeID && a.m.o.Survey != nil {
			a.m.wg.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, surveyLimit)
				defer cancel()
				_, _ = a.m.survey(ctx, n.Id, placement.Survey{Release: &r}) // the next refusal repeats it
			})
		}
	}
}

// released holds the monitors that this node's standbys must do without.
type released struct {
	mu      sync.Mutex
	until   map[releasedMonitor]time.Time
	changed chan struct{} // closed at the next release; nil: nobody waits
}

// releasedMonitor names one device's monitor, or all of a switch if device is empty.
type releasedMonitor struct{ sw, device string }

func (r *released) add(request *placement.Release) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == nil {
		r.until = make(map[releasedMonitor]time.Time)
	}
	until := time.Now().Add(releaseTime)
	if request.All {
		r.until[releasedMonitor{sw: request.Switch}] = until
	}
	for _, device := range request.Devices {
		r.until[releasedMonitor{request.Switch, device}] = until
	}
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
}

// change returns a channel that is closed at the next release.
func (r *released) change() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	return r.changed
}

// end returns when a standby may monitor a device again; zero: now.
func (r *released) end(sw, device string) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range []releasedMonitor{{sw: sw}, {sw, device}} {
		if until := r.until[m]; time.Now().Before(until) {
			return until
		}
		delete(r.until, m)
	}
	return time.Time{}
}
