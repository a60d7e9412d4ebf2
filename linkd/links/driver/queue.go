package driver

import (
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Class orders what waits for the switch: the first class that has something is served.
type Class int

// The classes. Reply and Urgent are not paced, and only a Gate holds them back.
const (
	Reply      Class = iota // to requests of the switch's
	Urgent                  // of the association
	Traffic                 // clients' requests
	Watching                // monitors, routers
	Background              // snapshots
	Idle                    // what can wait for all of these
	classes
)

// Queue lets requests go to the switch when it is their turn: as many at once and a second
// as it permits.
type Queue struct {
	limit *rate.Limiter
	most  int           // requests without an answer
	wake  chan struct{} // one slot: something changed

	mu         sync.Mutex
	waiting    [classes][]request
	reserved   int                       // of most, for clients' requests alone
	open       int                       // requests without an answer
	gate       func(Class) time.Duration // may be nil
	halted     bool
	overloaded bool
	written    uint64
	rtt        time.Duration
}

// request is run when it is its turn, or else dropped for a reason.
type request struct {
	run  func()
	drop func(err error)
}

func newQueue(l Limits) Queue {
	perSecond := rate.Limit(l.PerSecond)
	if l.PerSecond == 0 {
		perSecond = rate.Inf
	}
	return Queue{limit: rate.NewLimiter(perSecond, max(4, int(l.PerSecond/4))), most: l.MaxOutstanding, wake: make(chan struct{}, 1)}
}

// Ask queues a request, and returns how many of its class wait. run must not wait for the
// answer, and have Answered called once it is here or nobody waits for it any more. If
// it never runs, drop is called in its turn; it may be nil.
func (q *Queue) Ask(class Class, run func(), drop func(err error)) (waiting int) {
	if drop == nil {
		drop = func(error) {}
	}
	q.change(func() {
		q.waiting[class] = append(q.waiting[class], request{run, drop})
		waiting = len(q.waiting[class])
	})
	return waiting
}

// Answered makes room for another request.
func (q *Queue) Answered(class Class) {
	q.change(func() {
		if class > Urgent {
			q.open--
		}
	})
}

// Halt implements Conn.
func (q *Queue) Halt() { q.change(func() { q.halted = true }) }

// Resume implements Conn.
func (q *Queue) Resume() { q.change(func() { q.halted = false }) }

// Overload says whether the switch is overloaded. While it is, the rate is a quarter, and
// snapshots are asked for one at a time.
func (q *Queue) Overload(is bool) { q.change(func() { q.overloaded = is }) }

// Reserve keeps a quarter of the requests without an answer for clients': devices for which
// the switch doesn't answer can't take that.
func (q *Queue) Reserve() { q.change(func() { q.reserved = q.most / 4 }) }

// Gate has each request wait for as long as a function says, or until the queue changes and it is asked
// again. The function must not use the queue.
func (q *Queue) Gate(hold func(Class) time.Duration) { q.change(func() { q.gate = hold }) }

func (q *Queue) change(do func()) {
	q.mu.Lock()
	do()
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// Count counts a request that is written.
func (q *Queue) Count() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.written++
}

// Took notes how long an answer took.
func (q *Queue) Took(d time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.rtt == 0 {
		q.rtt = d
	} else {
		q.rtt += (d - q.rtt) / 8
	}
}

// reserve takes one request out of the permitted rate, or says how long it will take until
// there is one.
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
