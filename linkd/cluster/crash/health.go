package crash

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

// A starved node cannot tell a silent leader from its own delay in reading. Like Lifeguard (Dadgar et
// al., 2018), it measures its own health, and waits longer before it accuses the leader.

const (
	// harmless is the longest delay of one pulse that does not count against local health.
	harmless = 100 * time.Millisecond
	// delayMemory is how long a delay counts, and maxExtension by how much all of them can extend the
	// leader's time. Both are multiples of the heartbeat timeout.
	delayMemory, maxExtension = 4, 2
)

type delay struct {
	end    time.Time
	length time.Duration
}

// health is how late this process has run recently.
type health struct {
	mu     sync.Mutex
	due    time.Time // when the pulse should have run again; zero before the first
	delays []delay   // oldest first
}

// ran notes that the pulse has run, and forgets the delays before a time.
func (h *health) ran(now, forget time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.delays = slices.DeleteFunc(h.delays, func(d delay) bool { return d.end.Before(forget) })
	if late := h.overdue(now); late > 0 {
		h.delays = append(h.delays, delay{now, late})
	}
	h.due = now.Add(pulse)
}

func (h *health) overdue(now time.Time) time.Duration {
	if late := now.Sub(h.due); !h.due.IsZero() && late > harmless {
		return late
	}
	return 0
}

// forgetSuspensions drops the delays of over a length that ended before a contact with the leader. The host
// was then suspended and not starved, and the contact shows that the node reads again.
func (h *health) forgetSuspensions(length time.Duration, contact time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.delays = slices.DeleteFunc(h.delays, func(d delay) bool { return d.length > length && d.end.Before(contact) })
}

// lost is the sum of the remembered delays, and of one in progress.
func (h *health) lost(now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	sum := h.overdue(now)
	for _, d := range h.delays {
		sum += d.length
	}
	return sum
}

// extension is how much longer than the heartbeat timeout this node lets the leader be silent.
func (w *Watch) extension() time.Duration {
	return min(w.health.lost(time.Now()), maxExtension*w.o.Patience)
}

// silent reports whether the leader's extended time is over.
func (w *Watch) silent() bool { return w.timeLeft() <= 0 }

// Hesitate delays a pre-vote request of a starved node until the leader's extended time is over, or
// the leader is heard again. A healthy node returns at once.
func (w *Watch) Hesitate(ctx context.Context) {
	for ctx.Err() == nil && w.extension() > 0 && !w.silent() {
		if _, leader := w.o.Raft.LeaderWithID(); leader != "" {
			return
		}
		clock.Sleep(ctx, pulse)
	}
}
