package driver

import (
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"golang.org/x/time/rate"
)

// Priority orders the requests of a [Queue]. A request is sent only while none of an earlier priority waits.
type Priority int

// The priorities, from the highest down. The rate and Limits.MaxOutstanding do not apply to the first two.
const (
	// PriorityResponse is for responses to the switch's own requests.
	PriorityResponse Priority = iota
	// PriorityUrgent is for heartbeats and other requests that keep the association alive.
	PriorityUrgent
	// PriorityClient is for clients' requests.
	PriorityClient
	// PriorityMonitor is for monitors and router registrations.
	PriorityMonitor
	// PrioritySnapshot is for snapshots.
	PrioritySnapshot
	// PriorityIdle is for requests that can wait for all others.
	PriorityIdle

	priorities
)

// Queue schedules a connection's requests by priority, within the rate and the number of outstanding
// requests that its Limits permit. It is safe for concurrent use. [Base.ServeQueue] runs it.
type Queue struct {
	limit          *rate.Limiter
	maxOutstanding int
	// wake signals each change to ServeQueue.
	wake chan struct{}

	mu      sync.Mutex
	waiting [priorities][]request
	// outstanding counts the requests that were sent and have not been released.
	outstanding int
	// reserved is the part of maxOutstanding that only clients' requests may use.
	reserved int
	// gate is nil until SetGate.
	gate       func(Priority) time.Duration
	halted     bool
	overloaded bool
	sent       uint64
	rtt        time.Duration
}

// request is an entry of the queue. Exactly one of its functions is called.
type request struct {
	run  func()
	drop func(err error)
}

func newQueue(l Limits) Queue {
	perSecond := rate.Limit(l.PerSecond)
	if l.PerSecond == 0 {
		perSecond = rate.Inf
	}
	return Queue{limit: rate.NewLimiter(perSecond, max(4, int(l.PerSecond/4))), maxOutstanding: l.MaxOutstanding, wake: make(chan struct{}, 1)}
}

// Enqueue adds a request, and returns how many of its priority are waiting.
//
// run sends the request. It is called without the event lock, and must not wait for the response. The driver
// must call Release once the response has arrived or timed out. If the request is never run, drop is called
// instead, with the event lock held. drop may be nil.
func (q *Queue) Enqueue(priority Priority, run func(), drop func(err error)) (waiting int) {
	if drop == nil {
		drop = func(error) {}
	}
	q.change(func() {
		q.waiting[priority] = append(q.waiting[priority], request{run, drop})
		waiting = len(q.waiting[priority])
	})
	return waiting
}

// Release frees the slot of a request that has been run.
func (q *Queue) Release(priority Priority) {
	q.change(func() {
		if priority > PriorityUrgent {
			q.outstanding--
		}
	})
}

// Halt implements [Conn].
func (q *Queue) Halt() { q.change(func() { q.halted = true }) }

// Resume implements [Conn].
func (q *Queue) Resume() { q.change(func() { q.halted = false }) }

// SetOverloaded records whether the switch is overloaded. While it is, the rate is a quarter of the limit, and
// snapshots are sent one at a time.
func (q *Queue) SetOverloaded(on bool) { q.change(func() { q.overloaded = on }) }

// ReserveForClients keeps a quarter of Limits.MaxOutstanding for clients' requests, so that devices for which
// the switch does not respond cannot block them.
func (q *Queue) ReserveForClients() { q.change(func() { q.reserved = q.maxOutstanding / 4 }) }

// SetGate delays each request by the duration that hold returns. hold is called again after that delay, or
// when the queue changes. It must not use the queue.
func (q *Queue) SetGate(hold func(Priority) time.Duration) { q.change(func() { q.gate = hold }) }

func (q *Queue) change(do func()) {
	q.mu.Lock()
	do()
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// CountRequest counts a sent request for Info.Requests.
func (q *Queue) CountRequest() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.sent++
}

// RecordRTT adds the round-trip time of a request to Info.RTT.
func (q *Queue) RecordRTT(d time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.rtt == 0 {
		q.rtt = d
	} else {
		q.rtt += (d - q.rtt) / 8
	}
}

// reserve charges one request to the rate and returns 0, or else returns how long to wait before that is possible.
func (q *Queue) reserve() time.Duration {
	n := 1
	if q.overloaded {
		n = min(4, q.limit.Burst())
	}
	now := time.Now()
	v := q.limit.ReserveN(now, n)
	d := v.DelayFrom(now)
	if d > 0 {
		v.CancelAt(now)
	}
	return d
}

// SilenceGate returns a gate for [Queue.SetGate] that lets only responses and probes onto a silent connection.
func SilenceGate(w *silence.Watch) func(Priority) time.Duration {
	return func(p Priority) time.Duration {
		if p <= PriorityUrgent {
			return 0
		}
		return w.Hold()
	}
}
