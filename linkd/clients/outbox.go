package clients

import (
	"bytes"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/sendqueue"
)

// outbox holds a connection's unwritten output, and tracks how much the client's TCP has acknowledged. The
// loop, the writer and Progress share it.
type outbox struct {
	nc         net.Conn
	timeout    time.Duration
	wake       chan struct{}                   // for the writer
	drained    chan struct{}                   // signals each completed write to the loop
	ended      chan struct{}                   // closed when the writer ends
	unacked    func() (octets int, known bool) // written and not acknowledged by the peer's TCP
	all        *Backlog                        // of the node
	overflowed chan struct{}                   // closed when the backlog is full, and this outbox has the largest share

	mu      sync.Mutex
	queue   *bytes.Buffer // for the writer; nil: nothing waits
	cuts    []int         // in queue: where a write has to end
	waiting int           // bytes in queue and being written
	counted bool          // in the node's backlog, too
	total   uint64        // bytes ever pushed
	written uint64        // bytes handed to TCP
	marks   []mark        // those not yet acknowledged, ascending
	acked   fsm.Position  // everything up to here reached the client
	closed  bool
	err     error
}

// mark means that the records up to at are delivered once the first off bytes of output are acknowledged.
type mark struct {
	off uint64
	at  fsm.Position
}

func newOutbox(nc net.Conn, timeout time.Duration, all *Backlog) *outbox {
	return &outbox{
		nc: nc, timeout: timeout, unacked: unackedOf(nc), all: all, overflowed: make(chan struct{}), counted: true,
		wake: make(chan struct{}, 1), drained: make(chan struct{}, 1), ended: make(chan struct{}),
	}
}

// Sizes of what is written and kept, in bytes.
const (
	writeLimit = 64 << 10    // of one write
	bufferKept = 2 * flushAt // of a session's buffer
)

// queues shares buffers among connections, most of which have no output at any moment.
var queues = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// push queues output with its marks. end is the position that its last byte completes.
func (o *outbox) push(chunk []byte, marks []mark, end fsm.Position) {
	o.all.add(o.take(chunk, marks, end))
}

// take queues the output of push, and returns the growth of the node's backlog.
func (o *outbox) take(chunk []byte, marks []mark, end fsm.Position) (more int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return 0
	}
	o.marks = append(o.marks, marks...)
	o.total += uint64(len(chunk))
	if n := len(o.marks); n > 0 && o.marks[n-1].off == o.total {
		o.marks[n-1].at = end
	} else {
		o.marks = append(o.marks, mark{o.total, end})
	}
	if len(chunk) > 0 {
		if o.queue == nil {
			o.queue = queues.Get().(*bytes.Buffer)
		}
		o.queue.Write(chunk)
		o.waiting += len(chunk)
		signal(o.wake)
	}
	return o.share(len(chunk))
}

// share is what of some bytes is in the node's backlog. The caller holds mu.
func (o *outbox) share(octets int) int {
	if !o.counted {
		return 0
	}
	return octets
}

// uncount takes what waits out of the node's backlog.
func (o *outbox) uncount() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := o.share(o.waiting)
	o.counted = false
	return n
}

// cut makes what is pushed next begin a write of its own.
func (o *outbox) cut() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.queue == nil {
		return
	}
	if n := o.queue.Len(); len(o.cuts) == 0 || o.cuts[len(o.cuts)-1] < n {
		o.cuts = append(o.cuts, n)
	}
}

// close makes the writer end when everything is written.
func (o *outbox) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	signal(o.wake)
}

// pending is the number of bytes that wait for TCP to take them.
func (o *outbox) pending() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.waiting
}

func (o *outbox) failure() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

// run writes until the outbox is closed and empty or a write fails, as it does
// when the connection is closed. What waits is written at once; meanwhile the
// queue is another buffer.
func (o *outbox) run() {
	defer close(o.ended)
	for {
		o.mu.Lock()
		queue, cuts, closed := o.queue, o.cuts, o.closed
		o.queue, o.cuts = nil, nil
		o.mu.Unlock()
		if queue == nil {
			if closed {
				return
			}
			<-o.wake
			continue
		}
		for all, from := queue.Bytes(), 0; from < len(all); {
			to := min(from+writeLimit, len(all))
			if len(cuts) > 0 && cuts[0] <= to {
				to, cuts = cuts[0], cuts[1:]
			}
			if !o.write(all[from:to]) {
				return
			}
			from = to
		}
		queue.Reset()
		queues.Put(queue)
	}
}

// unackedOf gives a function that counts the bytes written to a connection that its peer has not
// received. They die with this process's socket. Where that is not known, all count as received.
func unackedOf(nc net.Conn) func() (int, bool) {
	socket, _ := socketOf(nc) // TLS has a little more to write, which counts as not arrived
	if length := sendqueue.Of(socket); length != nil {
		return length
	}
	return func() (int, bool) { return 0, true }
}

// write reports whether all went out.
func (o *outbox) write(octets []byte) bool {
	_ = o.nc.SetWriteDeadline(time.Now().Add(o.timeout))
	n, err := o.nc.Write(octets)
	o.mu.Lock()
	o.written += uint64(n)
	o.waiting -= len(octets)
	o.err = err
	less := o.share(len(octets))
	o.mu.Unlock()
	o.all.add(-less)
	signal(o.drained)
	return err == nil
}

// Delivered implements Delivery.
func (o *outbox) Delivered() (fsm.Position, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.marks) == 0 {
		return o.acked, false
	}
	// written is read before the kernel is asked: what it takes meanwhile counts
	// as not arrived.
	off := o.written
	open, known := o.unacked()
	if !known {
		return o.acked, len(o.marks) > 0
	}
	off -= min(off, uint64(open))
	i := 0
	for i < len(o.marks) && o.marks[i].off <= off {
		o.acked = o.marks[i].at
		i++
	}
	o.marks = slices.Delete(o.marks, 0, i)
	return o.acked, len(o.marks) > 0
}

// arrived reports whether the client's TCP has acknowledged all output.
func (o *outbox) arrived() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	open, _ := o.unacked()
	return o.waiting == 0 && open == 0
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
