package links

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/links/placement"
)

// Many switches limit their monitors, per device or in all. The active link gets them first: a
// standby starts a monitor only after the active link has its own, and releases its monitors when
// the switch refuses one to the active link for a limit.

// releaseTime is how long a standby does without a released monitor before it tries again.
const releaseTime = 10 * time.Minute

// releaseMonitors is active.Node.Release.
func (m *Manager) releaseMonitors(ctx context.Context, r *placement.Release) {
	m.released.add(r)
	for n := range m.o.Group.View().CoreNodes() {
		if n.Id != m.o.NodeID {
			m.wg.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, placement.SurveyLimit)
				defer cancel()
				_, _ = m.placer.Request(ctx, n.Id, placement.Survey{Release: r}) // the next refusal repeats it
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
