package driver

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Line is what every connection to a switch is besides its protocol: a life, facts that leave
// in order, and requests that wait for their turn. It does what a Conn must for a switch that
// has no status and routes no calls.
type Line struct {
	Life
	Facts
	Queue

	progress atomic.Pointer[func() uint64]
}

// NewLine makes the line of a connection that has just begun. It ends if facts can't leave.
func NewLine(l Limits) *Line {
	line := &Line{Queue: newQueue(l)}
	line.ctx, line.end = context.WithCancel(context.Background())
	line.began = time.Now()
	if l.Stall > 0 {
		line.Go(func() { line.awaitStall(l.Stall) })
	}
	return line
}

// stallLengths times Limits.Stall ends a link that is not read, whatever else makes progress.
const stallLengths = 6

// WatchProgress makes Limits.Stall count only while a number does not change, such as the applied index.
// A link that merely waits its turn must stay: its successor would add monitors and a resync to the backlog.
func (l *Line) WatchProgress(progress func() uint64) { l.progress.Store(&progress) }

func (l *Line) awaitStall(limit time.Duration) {
	var last uint64
	var moved time.Time
	for l.Pause(limit / 10) {
		if progress := l.progress.Load(); progress != nil {
			if now := (*progress)(); now != last {
				last, moved = now, time.Now()
			}
		}
		busy := l.Busy()
		if min(busy, time.Since(moved)) >= limit || busy >= stallLengths*limit {
			l.End(ErrStalled)
			return
		}
	}
}

// awaitStep is the least time between two checks of an AwaitResponse.
const awaitStep = 10 * time.Millisecond

// AwaitResponse is After for the time limit of a response. It does not count the time in which the
// connection is not read, because the response may be waiting behind events that the Raft log has not taken.
func (l *Line) AwaitResponse(limit time.Duration, expired func()) Timer {
	ctx, stop := context.WithCancel(l.ctx)
	end := l.listened() + limit
	l.Go(func() {
		defer stop()
		for left := limit; pause(ctx, left) && ctx.Err() == nil; left = max(left, awaitStep) {
			if left = end - l.listened(); left <= 0 {
				expired()
				return
			}
		}
	})
	return Timer(stop)
}

// Serve runs requests one after the other when it is their turn, until the connection is
// over. Then it drops those that were never run.
func (l *Line) Serve() {
	for l.Err() == nil {
		run, wait := l.next()
		if run != nil {
			run()
			continue
		}
		var timer <-chan time.Time
		if wait > 0 {
			timer = time.After(wait)
		}
		select {
		case <-l.wake:
		case <-timer:
		case <-l.Done():
		}
	}
	l.Queue.mu.Lock()
	rest := slices.Concat(l.waiting[:]...)
	l.waiting = [classes][]request{}
	l.Queue.mu.Unlock()
	for _, r := range rest {
		l.InTurn(func() { r.drop(ErrNotWritten) })
	}
}

// next takes the request whose turn it is, if it may be written now; else it says how long to
// wait, 0 for until something changes.
func (l *Line) next() (run func(), wait time.Duration) {
	l.Queue.mu.Lock()
	defer l.Queue.mu.Unlock()
	for i := range l.waiting {
		if len(l.waiting[i]) == 0 {
			continue
		}
		r, class := l.waiting[i][0], Class(i)
		places := l.most
		if class != Traffic {
			places -= l.reserved
		}
		var held time.Duration
		if l.gate != nil {
			held = l.gate(class)
		}
		switch {
		case l.halted && class > Urgent:
			r.run = func() { l.InTurn(func() { r.drop(ErrNotNow) }) }
		case held > 0:
			return nil, held
		case class <= Urgent:
		case l.open >= places, l.overloaded && class >= Background && l.open > 0:
			return nil, 0
		default:
			if d := l.reserve(); d > 0 {
				return nil, d
			}
			l.open++
		}
		l.waiting[i] = l.waiting[i][1:]
		return r.run, 0
	}
	return nil, 0
}

// Info returns what a line knows of what operators see.
func (l *Line) Info() Info {
	l.Queue.mu.Lock()
	defer l.Queue.mu.Unlock()
	n := Info{Status: l.Status(), Outstanding: l.open, RTT: l.rtt, Requests: l.written, Facts: l.told.Load()}
	for _, q := range l.waiting[Urgent:] {
		n.Waiting += len(q)
	}
	return n
}

// Status implements Conn.
func (l *Line) Status() string { return "normal" }

// Usable implements Conn.
func (l *Line) Usable() bool { return l.Err() == nil }

// StatusChanged implements Conn.
func (l *Line) StatusChanged() <-chan struct{} { return nil }

// Redelivers implements Conn: what a connection didn't read is lost with it.
func (l *Line) Redelivers() bool { return false }

// Route implements Conn.
func (l *Line) Route(device string, done func(up, answered bool), _ func()) {
	l.InTurn(func() {
		l.Tell(RouterFact(&fsmpb.RouterUp{Device: device, Category: "operation", Value: "serviceNotSupported"}))
		done(false, true)
	})
}

// Unroute implements Conn.
func (l *Line) Unroute(_ string, done func()) { l.InTurn(done) }
