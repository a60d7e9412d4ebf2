package cstalink

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

const (
	// probeWait is how long an urgent request waits for a free place. It is then sent anyway, because even
	// a refusal shows that the link is alive.
	probeWait = 100 * time.Millisecond
	// A request of Holdline's own is repeated up to limitRetries times. If no other request of this link
	// explains its refusal, the pause grows from limitPause to limitPauseMax.
	limitRetries  = 30
	limitPause    = 50 * time.Millisecond
	limitPauseMax = time.Second
	// retestAfter is the time without a refusal after which snapshots try a wider window.
	// The limit may have been that of a busy moment.
	retestAfter = time.Minute
)

// exceedsLimit reports whether the switch has refused a request because too many are outstanding.
func exceedsLimit(m csta.Message) bool {
	e, ok := m.(*csta.CSTAErrorCode)
	return ok && strings.HasPrefix(string(e.Value), "outstandingReq")
}

// window keeps a connection's outstanding requests within the switch's limit. It starts at
// max_outstanding, and narrows when the switch refuses a request for that limit.
type window struct {
	mu               sync.Mutex
	configured, size int
	refusedAt        time.Time
	outstanding      int
	// pausedUntil holds back monitors and snapshots.
	pausedUntil time.Time
	// probeDue is when the waiting urgent request is sent anyway; zero: none waits.
	probeDue time.Time
}

// hold is the gate of driver.Queue.
func (w *window) hold(class driver.Priority) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	size := w.size
	if class == driver.PrioritySnapshot && w.retests() {
		size = w.configured
	}
	full := w.outstanding >= size
	switch {
	case class == driver.PriorityUrgent && full:
		if w.probeDue.IsZero() {
			w.probeDue = time.Now().Add(probeWait)
		}
		return time.Until(w.probeDue)
	case class <= driver.PriorityUrgent:
		return 0
	case full:
		return limitPauseMax // a response ends the wait earlier
	case class > driver.PriorityClient:
		return time.Until(w.pausedUntil)
	}
	return 0
}

func (w *window) retests() bool { return time.Since(w.refusedAt) >= retestAfter }

// accepted widens the window for a snapshot's request that the switch has taken beyond it.
func (w *window) accepted(r *request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.class == driver.PrioritySnapshot && r.ahead >= w.size && w.retests() {
		w.size = min(r.ahead+1, w.configured)
	}
}

// enter counts a request that is being written, and returns how many are ahead of it.
func (w *window) enter() (ahead int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probeDue = time.Time{}
	w.outstanding++
	return w.outstanding - 1
}

// leave counts a request that has its response, or has timed out.
func (w *window) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.outstanding--
}

// slowDown takes a refusal for the limit, and returns the pause before the request may be repeated.
func (w *window) slowDown(r *request) (pause time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusedAt = time.Now()
	if r.ahead > 0 {
		w.size = min(w.size, r.ahead)
		return 0
	}
	// The switch also counts other associations' requests, or one that has timed out.
	pause = min(limitPause*time.Duration(r.retries+1), limitPauseMax)
	pause = pause/2 + rand.N(pause/2)
	w.pausedUntil = time.Now().Add(pause)
	return pause
}

// RequestLimit is max_outstanding, or the lower limit that the switch has shown.
func (c *Conn) RequestLimit() int {
	c.window.mu.Lock()
	defer c.window.mu.Unlock()
	return c.window.size
}

// Advice implements driver.Capabilities.Advice.
func (w *window) Advice() []driver.Advice {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.size == w.configured {
		return nil
	}
	return []driver.Advice{{
		Name:   "max_outstanding",
		Text:   "accepts fewer outstanding requests than max_outstanding: it can refuse a client's request until a new link has slowed down",
		Remedy: fmt.Sprintf("set max_outstanding = %d", w.size),
	}}
}

// retry adapts the window to a response, and reports whether the request will be repeated.
func (w *wire) retry(r *request, response csta.Message) bool {
	if !exceedsLimit(response) {
		w.window.accepted(r)
		return false
	}
	pause := w.window.slowDown(r)
	if r.once || r.retries == limitRetries {
		return false
	}
	if r.unbuild != nil {
		r.unbuild()
	}
	again := *r
	again.retries++
	again.collision = nil
	w.After(pause, func() { w.ask(&again) })
	return true
}
