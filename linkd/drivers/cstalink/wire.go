package cstalink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"golang.org/x/time/rate"
)

// lastInvoke is the highest invoke ID of our requests. 0000 stays the switch's: it opens
// with it.
const lastInvoke = 8999

// maxControl bounds the answers that wait to be written.
const maxControl = 1024

// wire writes messages, and knows which request an answer is for.
type wire struct {
	*driver.Base
	o       Options
	log     hclog.Logger
	nc      net.Conn
	reader  tickedReader      // of nc
	ber     *cstaber.Endpoint // nil: the link speaks XML
	window  window
	edition edition
	silence *silence.Watch
	unknown atomic.Uint64 // messages that nobody asked for
	// unreadableLog limits the log of unreadable messages.
	unreadableLog rate.Sometimes

	answered       *lru.Cache[string, struct{}] // call IDs: see hideDigits
	sessionDevices *sessionDevices

	// For the holder of the event lock.
	frame  []byte // body of the message that is being dispatched
	cutter *relay.Cutter

	mu      sync.Mutex
	pending map[uint16]*request
	invoke  uint16 // of the last request
}

func newWire(nc net.Conn, o Options) *wire {
	w := &wire{
		Base: driver.NewBase(o.Limits), o: o, log: o.Logger.With("link", o.Link), nc: nc,
		ber:            relay.Endpoint(o.Encoding, o.Framing, o.DeviceIDs),
		silence:        silence.New(o.tolerance()),
		cutter:         o.newCutter(),
		sessionDevices: newSessionDevices(&o.Settings),
		edition:        edition{value: o.Edition},
		unreadableLog:  rate.Sometimes{Interval: time.Minute},
		pending:        make(map[uint16]*request),
	}
	w.answered, _ = lru.New[string, struct{}](recentAnswers) // fails only for a size below 1
	w.reader = tickedReader{from: nc, expectsResponse: w.expectsResponse, closed: w.Done(), wake: make(chan struct{}, 1)}
	w.ReserveForClients()
	w.window.configured, w.window.size = o.MaxOutstanding, o.MaxOutstanding
	w.Go(func() {
		<-w.Done()
		_ = nc.Close()
	})
	return w
}

// request is one request of ours. Its callbacks run in the place of the answer among the
// switch's frames.
type request struct {
	class driver.Priority
	// build makes the message, just before it is written. An error drops it.
	build func() (csta.Message, error)
	// answered gets the answer, negative or not, or the error that came of it:
	// the request was not written, or it was and ErrTimeout passed. Once.
	answered func(m csta.Message, err error)
	// late gets an answer that came after ErrTimeout. May be nil.
	late func(m csta.Message)
	// oneWay: there is no answer; answered gets nil, nil once it is written.
	oneWay bool
	// limit is how long the answer is waited for, if that is less than RequestTimeout.
	limit time.Duration
	// vendors: it is no standard service, so its response may have any name.
	vendors bool
	// once is true if the request is not repeated after a refusal for the limit on outstanding requests.
	once bool
	// probe is nil unless the request belongs to one.
	probe *statusProbe
	// unbuild undoes build before such a repetition, with the event lock held. It may be nil.
	unbuild func()

	collision *collision // for the holder of the event lock

	devices []relay.SessionDevice // that it names
	service string
	at      time.Time
	timer   driver.Timer
	expired bool
	ahead   int // requests that were outstanding when it was written
	retries int
}

func (w *wire) expectsResponse() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.pending) > 0
}

// ask queues a request.
func (w *wire) ask(r *request) {
	w.Enqueue(r.class, func() { w.send(r) }, func(err error) { r.answered(nil, err) })
}

// just builds a message that is known already.
func just(m csta.Message) func() (csta.Message, error) {
	return func() (csta.Message, error) { return m, nil }
}

// reply queues an answer to a request of the switch's.
func (w *wire) reply(invoke uint16, m csta.Message) {
	if w.Enqueue(driver.PriorityResponse, func() { _ = w.write(invoke, m) }, nil) > maxControl {
		w.End(fmt.Errorf("the switch is not reading responses: %d are queued", maxControl))
	}
}

// call asks and waits for the answer. It is for the association, before and after
// anything else is asked.
func (w *wire) call(ctx context.Context, m csta.Message) (answer csta.Message, err error) {
	came := make(chan struct{})
	w.ask(&request{class: driver.PriorityUrgent, build: just(m), answered: func(m csta.Message, e error) {
		answer, err = m, e
		close(came)
	}})
	select {
	case <-came:
		return answer, err
	case <-ctx.Done():
		return nil, fmt.Errorf("%s: %w", m.Name(), context.Cause(ctx))
	case <-w.Done():
		return nil, w.Err()
	}
}

// send writes a request whose turn it is.
func (w *wire) send(r *request) {
	m, err := r.build()
	id := uint16(0)
	if err == nil {
		if w.sessionDevices != nil {
			frame, _ := w.frameOf(0, m, sendEdition) // write reports the error
			if r.devices = w.sessionDevices.in(frame); len(r.devices) > 0 {
				w.obtain(r.devices)
			}
			if m.Name() == relay.ReleaseDevice {
				w.sessionDevices.forget(r.devices)
			}
		}
		if r.service = m.Name(); !r.oneWay {
			id = w.expect(r)
			w.reader.reconsider()
		}
		if err = w.write(id, m); err != nil {
			err = errors.Join(driver.ErrNotSent, err)
		}
	}
	if id == 0 {
		w.Release(r.class)
	} else if err == nil || w.take(id) != r {
		return
	}
	w.WithEventLock(func() { r.answered(nil, err) })
}

// expect gives a request its invoke ID, and its answer a time limit.
func (w *wire) expect(r *request) (id uint16) {
	w.CountRequest()
	w.mu.Lock()
	defer w.mu.Unlock()
	for used := true; used; {
		w.invoke = w.invoke%lastInvoke + 1
		old := w.pending[w.invoke]
		used = old != nil && !old.expired
	}
	id = w.invoke
	w.pending[id] = r
	r.at = time.Now()
	r.ahead = w.window.enter()
	limit := w.o.RequestTimeout
	if r.limit > 0 {
		limit = min(limit, r.limit)
	}
	r.timer = w.AwaitResponse(limit, func() { w.expire(id, r) })
	return id
}

// write encodes and writes one frame. A message that can't be encoded is the
// only error; if the network fails, the connection is over.
func (w *wire) write(invoke uint16, m csta.Message) error {
	frame, err := w.frameOf(invoke, m, cmp.Or(w.edition.get(), sendEdition))
	if err != nil {
		w.log.Warn("cannot send a message", "message", m.Name(), "error", err)
		return err
	}
	w.writeFrame(m.Name(), frame)
	return nil
}

func (w *wire) writeFrame(name string, frame []byte) {
	w.o.Trace.Said(frame)
	_ = w.nc.SetWriteDeadline(time.Now().Add(w.o.WriteTimeout))
	if _, err := w.nc.Write(frame); err != nil {
		w.End(fmt.Errorf("write %s: %w", name, err))
	}
}

// take finds the request that an answer is for.
func (w *wire) take(id uint16) *request {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.pending[id]
	delete(w.pending, id)
	if r != nil {
		w.silence.Delivered(r.at)
	}
	if r != nil && !r.expired {
		r.timer.Stop()
		w.RecordRTT(time.Since(r.at))
		w.window.leave()
		w.Release(r.class)
	}
	return r
}

// expire ends the wait for an answer. The request stays known, in case the
// answer comes late.
func (w *wire) expire(id uint16, r *request) {
	w.mu.Lock()
	live := w.pending[id] == r
	r.expired = live
	w.mu.Unlock()
	if !live {
		return
	}
	w.window.leave()
	w.Release(r.class)
	if r.limit == 0 {
		w.log.Warn("the switch did not respond in time", "service", r.service, "limit", w.o.RequestTimeout)
	}
	w.WithEventLock(func() { r.answered(nil, driver.ErrTimeout) })
}

// strange counts what nobody asked for.
func (w *wire) strange(what string) {
	if w.unknown.Add(1) == 1 {
		w.log.Warn("unexpected message from the switch; repeats are only counted", "message", what)
	}
}
