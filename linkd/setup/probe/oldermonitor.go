package probe

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

// Some switches end a device's monitor when another starts. The older one may be the live T-Server's, so
// the probe tests that on one DN before it touches any other.

// endWait is how long the switch may take to report that it has ended a monitor.
const endWait = time.Second

// fate is what has become of the older monitor. A higher one is better evidence.
type fate int

const (
	untested fate = iota // there was no second association
	alone                // the switch has accepted no second monitor
	unproven             // it has reported no end, but the device has had no event
	kept
	ended
)

// olderMonitor is the result of the test.
type olderMonitor struct {
	device string // empty: the switch has accepted no monitor
	fate   fate
}

// testOlderMonitor monitors one device on the first association, and then on the others. It reduces the
// probe to that device if further monitors could harm a live system.
func (r *Report) testOlderMonitor(ctx context.Context, others []*association) {
	if r.older.device == "" {
		r.older.device = r.firstMonitor(ctx)
	}
	if r.older.device == "" {
		r.devices = r.devices[:min(len(r.devices), 1)]
		return
	}
	if len(others) == 0 && r.mayOpenAnother() { // a single node has no standby
		others = append(others, r.open(ctx, r.attempts[0].link))
		defer r.restoreFirst(ctx)
		defer release(ctx, others[0])
	}
	others = slices.DeleteFunc(slices.Clone(others), func(a *association) bool { return !a.isUsable() })
	if r.o.Switch.Standby != "hot" && len(others) > 0 {
		others = others[:1]
		defer others[0].unmonitor(ctx, r.older.device)
	}
	for _, a := range others {
		a.monitor(ctx, r.older.device)
	}
	if len(others) > 0 {
		r.older.fate = max(r.older.fate, r.fateOfOlder(ctx, others))
	}
	if r.older.fate == ended || r.older.fate < kept && r.o.Switch.Trial {
		r.devices = []string{r.older.device}
	}
}

// candidates are the devices that the test may use.
func (r *Report) candidates() []string {
	if slices.Contains(r.devices, r.o.TestDN) {
		return r.devices[:1]
	}
	return r.devices
}

// firstMonitor returns the first candidate whose monitor the switch accepts, or "". It gives up if the
// switch keeps ignoring its requests.
func (r *Report) firstMonitor(ctx context.Context) string {
	active := r.attempts[0]
	end := time.Now().Add(3 * r.o.Switch.RequestTimeout)
	for _, device := range r.candidates() {
		active.monitor(ctx, device)
		if _, accepted := active.stream(device); accepted {
			return device
		}
		if ctx.Err() != nil || time.Now().After(end) {
			break
		}
	}
	return ""
}

// fateOfOlder waits for an event only beside a live system. A switch may stop an older monitor's events without notice.
func (r *Report) fateOfOlder(ctx context.Context, others []*association) fate {
	active, device, began := r.attempts[0], r.older.device, time.Now()
	hasMonitor := func(a *association) bool { return slices.Contains(a.watched(), device) }
	hasLost := func(a *association) bool { return a.endedDevice() == device }
	hasEventOlderThan := func(age time.Duration) func(*association) bool {
		return func(a *association) bool {
			s, _ := a.stream(device)
			return slices.ContainsFunc(s.times, func(at time.Time) bool { return at.After(began.Add(endWait/2)) && time.Since(at) >= age })
		}
	}
	for {
		clock.Sleep(ctx, endWait)
		switch {
		case hasLost(active), slices.ContainsFunc(others, hasLost):
			return ended
		case !slices.ContainsFunc(others, hasMonitor):
			return alone
		case hasEventOlderThan(0)(active):
			return kept
		case slices.ContainsFunc(others, hasEventOlderThan(maxLag)):
			return ended
		case !r.o.Switch.Trial, r.older.fate != untested, time.Since(began) >= r.o.Listen, ctx.Err() != nil:
			return unproven
		}
	}
}

// restoreFirst opens the first association again, if the switch has ended it for a second one.
func (r *Report) restoreFirst(ctx context.Context) {
	if first := r.attempts[0]; first.conn.Err() != nil {
		if again := r.open(ctx, first.link); again.conn != nil {
			first.conn.Close()
			r.attempts[0], r.older.fate = again, untested
		}
	}
}

func (m olderMonitor) String() string {
	check := "check that the live system still receives the events of DN " + m.device
	switch m.fate {
	case alone:
		return "not tested, because the switch accepts no second monitor"
	case unproven:
		return "unknown: the switch reports no end, but only an event proves that; probe again, and meanwhile call DN " + m.device
	case kept:
		return "kept when a new one starts"
	case ended:
		return "ENDED by a new one, so Holdline cannot run beside a live system: " + check
	}
	return "unknown, because the test needs a second association: " + check
}
