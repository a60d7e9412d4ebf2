package driver

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Base is the part of a connection that does not depend on its protocol. A driver embeds it, and overrides the
// defaults that do not suit: a switch that is always in service, redelivers nothing, routes no calls and has no
// Capabilities.
type Base struct {
	Lifecycle
	Emitter
	Queue

	progress atomic.Pointer[func() uint64]
}

// NewBase returns the Base of a new connection. It ends that with ErrStalled if the sink blocks for l.Stall.
func NewBase(l Limits) *Base {
	b := &Base{Queue: newQueue(l)}
	b.ctx, b.end = context.WithCancel(context.Background())
	b.began = time.Now()
	if l.Stall > 0 {
		b.Go(func() { b.awaitStall(l.Stall) })
	}
	return b
}

// stallLengths times Limits.Stall ends a blocked connection even while the Raft log makes progress.
const stallLengths = 6

// SetProgress implements [Conn]. Limits.Stall then counts only while progress returns the same number. A link
// that merely waits behind others must stay, because its successor would add monitors and a resync to the backlog.
func (b *Base) SetProgress(progress func() uint64) { b.progress.Store(&progress) }

func (b *Base) awaitStall(limit time.Duration) {
	var last uint64
	var progressed time.Time
	for b.Sleep(limit / 10) {
		if progress := b.progress.Load(); progress != nil {
			if now := (*progress)(); now != last {
				last, progressed = now, time.Now()
			}
		}
		busy := b.BusyFor()
		if min(busy, time.Since(progressed)) >= limit || busy >= stallLengths*limit {
			b.End(ErrStalled)
			return
		}
	}
}

// awaitStep is the shortest interval at which AwaitResponse checks its limit.
const awaitStep = 10 * time.Millisecond

// AwaitResponse is After for the timeout of a response. It does not count the time in which the reader is
// blocked, because the response may be waiting behind events. expired runs without the event lock.
func (b *Base) AwaitResponse(limit time.Duration, expired func()) Timer {
	ctx, stop := context.WithCancel(b.ctx)
	end := b.readingTime() + limit
	b.Go(func() {
		defer stop()
		for left := limit; sleep(ctx, left) && ctx.Err() == nil; left = max(left, awaitStep) {
			if left = end - b.readingTime(); left <= 0 {
				expired()
				return
			}
		}
	})
	return Timer(stop)
}

// ServeQueue sends the queued requests until the connection ends, and then drops the rest with ErrNotSent.
// A driver that uses Enqueue must start it once, with Go.
func (b *Base) ServeQueue() {
	for b.Err() == nil {
		run, wait := b.next()
		if run != nil {
			run()
			continue
		}
		var timer <-chan time.Time
		if wait > 0 {
			timer = time.After(wait)
		}
		select {
		case <-b.wake:
		case <-timer:
		case <-b.Done():
		}
	}
	b.Queue.mu.Lock()
	rest := slices.Concat(b.waiting[:]...)
	b.waiting = [priorities][]request{}
	b.Queue.mu.Unlock()
	for _, r := range rest {
		b.WithEventLock(func() { r.drop(ErrNotSent) })
	}
}

// next dequeues the request that may be sent now. If there is none, it returns how long to wait, or 0 to wait
// until the queue changes.
func (b *Base) next() (run func(), wait time.Duration) {
	b.Queue.mu.Lock()
	defer b.Queue.mu.Unlock()
	for i := range b.waiting {
		if len(b.waiting[i]) == 0 {
			continue
		}
		r, priority := b.waiting[i][0], Priority(i)
		slots := b.maxOutstanding
		if priority != PriorityClient {
			slots -= b.reserved
		}
		var held time.Duration
		if b.gate != nil {
			held = b.gate(priority)
		}
		switch {
		case b.halted && priority > PriorityUrgent:
			r.run = func() { b.WithEventLock(func() { r.drop(ErrHalted) }) }
		case held > 0:
			return nil, held
		case priority <= PriorityUrgent:
		case b.outstanding >= slots, b.overloaded && priority >= PrioritySnapshot && b.outstanding > 0:
			return nil, 0
		default:
			if d := b.reserve(); d > 0 {
				return nil, d
			}
			b.outstanding++
		}
		b.waiting[i] = b.waiting[i][1:]
		return r.run, 0
	}
	return nil, 0
}

// Info implements [Conn]. A driver adds the fields that only it knows, such as Monitors.
func (b *Base) Info() Info {
	b.Queue.mu.Lock()
	defer b.Queue.mu.Unlock()
	n := Info{Status: b.Status(), Outstanding: b.outstanding, RTT: b.rtt, Requests: b.sent, Facts: b.emitted.Load()}
	for _, q := range b.waiting[PriorityUrgent:] {
		n.Waiting += len(q)
	}
	return n
}

// Status implements [Conn]. The switch is always in service.
func (b *Base) Status() string { return "normal" }

// Usable implements [Conn].
func (b *Base) Usable() bool { return b.Err() == nil }

// StatusChanged implements [Conn].
func (b *Base) StatusChanged() <-chan struct{} { return nil }

// Redelivers implements [Conn]. Unread events are lost with the connection.
func (b *Base) Redelivers() bool { return false }

// RegisterRouter implements [Conn]. It refuses with serviceNotSupported.
func (b *Base) RegisterRouter(device string, done func(up, answered bool), _ func()) {
	b.WithEventLock(func() {
		b.Emit(RouterFact(&fsmpb.RouterUp{Device: device, Category: "operation", Value: "serviceNotSupported"}))
		done(false, true)
	})
}

// UnregisterRouter implements [Conn].
func (b *Base) UnregisterRouter(_ string, done func()) { b.WithEventLock(done) }

// Capabilities implements [Conn]. There are none.
func (b *Base) Capabilities() Capabilities { return Capabilities{} }
