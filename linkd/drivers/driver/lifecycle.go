package driver

import (
	"context"
	"iter"
	"sync"
	"time"
)

// Lifecycle ends a connection once, for one reason, and tracks its goroutines and timers.
type Lifecycle struct {
	ctx  context.Context
	end  context.CancelFunc
	once sync.Once
	// err is set before ctx ends, and must not be read until then.
	err error

	mu sync.Mutex
	// closed is true once Wait has been called. Go then starts nothing.
	closed bool
	work   sync.WaitGroup
}

// Context returns a context that ends with the connection.
func (l *Lifecycle) Context() context.Context { return l.ctx }

// Done implements [Conn].
func (l *Lifecycle) Done() <-chan struct{} { return l.ctx.Done() }

// Err implements [Conn].
func (l *Lifecycle) Err() error {
	if l.ctx.Err() == nil {
		return nil
	}
	return l.err
}

// End implements [Conn]. Only the first reason is kept.
func (l *Lifecycle) End(err error) {
	l.once.Do(func() {
		l.err = err
		l.end()
	})
}

// Go runs f on a new goroutine, unless Wait has been called. f must return once the connection has ended.
func (l *Lifecycle) Go(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.work.Go(f)
	}
}

// Wait waits for all goroutines of Go. The caller must have ended the connection, and must not be one of them.
func (l *Lifecycle) Wait() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.work.Wait()
}

// Sleep waits for d. It returns false if the connection ends first.
func (l *Lifecycle) Sleep(d time.Duration) bool { return sleep(l.ctx, d) }

func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Every yields the time at intervals of d until the connection ends.
func (l *Lifecycle) Every(d time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		tick := time.NewTicker(d)
		defer tick.Stop()
		for {
			select {
			case now := <-tick.C:
				if !yield(now) {
					return
				}
			case <-l.ctx.Done():
				return
			}
		}
	}
}

// Timer is a scheduled function. A nil Timer is valid, and has none.
type Timer context.CancelFunc

// After calls f on its own goroutine after d, unless the timer is stopped or the connection ends first.
func (l *Lifecycle) After(d time.Duration, f func()) Timer {
	ctx, stop := context.WithCancel(l.ctx)
	l.Go(func() {
		defer stop()
		if sleep(ctx, d) && ctx.Err() == nil {
			f()
		}
	})
	return Timer(stop)
}

// Stop cancels the timer. It does not wait for a function that has already started.
func (t Timer) Stop() {
	if t != nil {
		t()
	}
}
