package driver

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// Emitter holds a connection's event lock and its sink, and so keeps its facts in order.
type Emitter struct {
	// Sink is nil while the connection stands by. The event lock guards it.
	Sink Sink

	eventLock iolock.Mutex
	emitted   atomic.Uint64
	began     time.Time

	// timing guards since and spent.
	timing sync.Mutex
	// since is when the running HandleMessage began, or zero if none runs.
	since time.Time
	// spent is the total duration of the earlier ones.
	spent time.Duration
}

// SetSink implements [Conn].
func (e *Emitter) SetSink(sink Sink) { e.WithEventLock(func() { e.Sink = sink }) }

// WithEventLock calls f while it holds the event lock, so that no fact is emitted concurrently with f.
// The lock is not reentrant.
func (e *Emitter) WithEventLock(f func()) {
	e.eventLock.Lock()
	defer e.eventLock.Unlock()
	f()
}

// HandleMessage is WithEventLock for the handling of one message from the switch. It also measures how long
// the reader is blocked, to detect a stall. Only the connection's reader may call it.
func (e *Emitter) HandleMessage(f func()) {
	e.timing.Lock()
	e.since = time.Now()
	e.timing.Unlock()
	e.WithEventLock(f)
	e.timing.Lock()
	defer e.timing.Unlock()
	e.since, e.spent = time.Time{}, e.spent+time.Since(e.since)
}

// readingTime returns the time that the connection has spent outside HandleMessage.
func (e *Emitter) readingTime() time.Duration {
	e.timing.Lock()
	defer e.timing.Unlock()
	return cmp.Or(e.since, time.Now()).Sub(e.began) - e.spent
}

// BusyFor returns how long the running HandleMessage has taken, or 0 if none runs.
func (e *Emitter) BusyFor() time.Duration {
	e.timing.Lock()
	defer e.timing.Unlock()
	if e.since.IsZero() {
		return 0
	}
	return time.Since(e.since)
}

// Emit passes a fact to the sink. It does nothing if the fact or the sink is nil.
// The caller must hold the event lock.
func (e *Emitter) Emit(fact *fsmpb.Fact) {
	if e.Sink != nil && fact != nil {
		e.emitted.Add(1)
		e.Sink.Submit(fact)
	}
}

// EmitRaw offers an unparsed event to the sink. If it returns false, the caller must parse the event and
// Emit its fact. The caller must hold the event lock.
func (e *Emitter) EmitRaw(event RawEvent) bool {
	ok := e.Sink != nil && e.Sink.SubmitRaw(event)
	if ok {
		e.emitted.Add(1)
	}
	return ok
}

// LastOrdinal returns the number of the last fact that the sink has taken, or 0 without a sink.
// The caller must hold the event lock.
func (e *Emitter) LastOrdinal() uint64 {
	if e.Sink == nil {
		return 0
	}
	return e.Sink.LastOrdinal()
}
