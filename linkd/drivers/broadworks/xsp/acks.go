package xsp

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks wants each event acknowledged by an HTTP request of its own, and may hold the user's next
// event until then. A queue of acknowledgements therefore delays calls. Two rules keep it short:
//
//   - Up to max_outstanding acknowledgements are in flight, beside the link's other requests.
//   - Subscriptions and refreshes wait while an acknowledgement does. Each of them causes up to six
//     events, so a T-Server's start would otherwise produce events faster than they can be acknowledged.

const (
	// maxAcks bounds the queue. A further event stays unacknowledged.
	maxAcks = 65536
	// minAckWindow is how many acknowledgements may still be in flight to an overloaded server.
	minAckWindow = 4
	// backlogPoll is how often a waiting subscription or refresh checks the queue.
	backlogPoll = 5 * time.Millisecond

	// A failed acknowledgement is repeated after a pause, which doubles from firstAckPause to maxAckPause.
	firstAckPause = 200 * time.Millisecond
	maxAckPause   = 5 * time.Second
	// ackLimit ends the repetitions. It exceeds every timeout that the server can have.
	ackLimit = time.Minute
)

// ack is the response to an event. It must go to the XSP of the channel that delivered the event.
type ack struct {
	channel *xsi.EventChannel
	event   string
	status  xsi.ResponseStatus
}

// ackReasons has the text that the interface requires with each status. A hot standby sends
// StatusDelivered on arrival, so its text does not show a commit.
var ackReasons = map[xsi.ResponseStatus]string{
	xsi.StatusDelivered: "committed",
	xsi.StatusTryNext:   "not committed here",
	xsi.StatusDropEvent: "not readable",
}

// queuedAck is an acknowledgement that the server has not accepted yet.
type queuedAck struct {
	ack
	queuedAt time.Time
	// pause follows its next failure.
	pause time.Duration
}

// acks sends a connection's acknowledgements, oldest first. It is safe for concurrent use.
type acks struct {
	conn *Conn

	mu    sync.Mutex
	queue []queuedAck
	// senders counts the goroutines that each have one acknowledgement. The queue is empty if it is 0.
	senders int
	// window limits senders. Overload halves it and each success adds one, so no burst follows a back-off.
	window int
	// flushed is nil until flush is called. It is closed when the last sender has finished.
	flushed chan struct{}
}

func newAcks(c *Conn) *acks { return &acks{conn: c, window: c.o.MaxOutstanding} }

// add queues an acknowledgement. It never waits.
func (k *acks) add(a ack) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.flushed != nil || len(k.queue) >= maxAcks {
		return
	}
	k.queue = append(k.queue, queuedAck{ack: a, queuedAt: time.Now(), pause: firstAckPause})
	k.dispatch()
}

// dispatch starts as many senders as the window allows. The caller holds the lock.
func (k *acks) dispatch() {
	for len(k.queue) > 0 && k.senders < k.window {
		next := k.queue[0]
		k.queue = k.queue[1:]
		k.senders++
		k.conn.Go(func() { k.send(next) })
	}
}

// send makes one attempt. After a failure it keeps its place in the window until a repetition is due.
func (k *acks) send(a queuedAck) {
	defer k.senderDone()
	err := a.channel.Respond(k.conn.Context(), xsi.EventResponse{EventID: a.event, StatusCode: a.status, Reason: ackReasons[a.status]})
	k.adjustWindow(err)
	if err == nil || k.conn.Err() != nil {
		return
	}
	_, temporary := xsi.RetryAfter(err)
	if !temporary || time.Since(a.queuedAt) >= ackLimit {
		k.conn.Log.Debug("cannot acknowledge an event: the switch will resend it", "event", a.event, "error", err)
		return
	}
	pause := a.pause
	if errors.Is(err, xsi.ErrOverload) {
		pause = k.conn.BackOff(xsi.ClassEventResponse)
	}
	if k.conn.Sleep(pause) {
		k.requeue(a)
	}
}

func (k *acks) adjustWindow(result error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case result == nil:
		k.window++
	case errors.Is(result, xsi.ErrOverload):
		k.window = max(k.window/2, minAckWindow)
	}
	k.window = min(k.window, k.conn.o.MaxOutstanding)
}

func (k *acks) requeue(a queuedAck) {
	k.mu.Lock()
	defer k.mu.Unlock()
	a.pause = min(2*a.pause, maxAckPause)
	k.queue = slices.Insert(k.queue, 0, a)
}

func (k *acks) senderDone() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.senders--
	k.dispatch()
	if k.senders == 0 && k.flushed != nil {
		close(k.flushed)
	}
}

// gate is the link's driver.Queue.Gate. It holds back all but clients' requests while the window is too small.
func (k *acks) gate(class driver.Priority) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	if class <= driver.PriorityClient || len(k.queue) == 0 {
		return 0
	}
	return max(backlogPoll, k.conn.BackOff(xsi.ClassEventResponse))
}

// flush rejects further acknowledgements, and waits for the queued ones. It may be called once.
func (k *acks) flush(ctx context.Context) {
	flushed := make(chan struct{})
	k.mu.Lock()
	k.flushed = flushed
	if k.senders == 0 {
		close(flushed)
	}
	k.mu.Unlock()
	select {
	case <-flushed:
	case <-ctx.Done():
	}
}
