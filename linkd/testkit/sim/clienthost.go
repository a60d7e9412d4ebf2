package sim

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"
)

// receiveBuffer is how many segments a client's host holds for one connection.
const receiveBuffer = 1 << 12

// clientHost is the machine under a client. Its TCP acknowledges data whether or not the client reads.
type clientHost struct {
	stack *stack
	// isCisco selects when unread data is discarded: at the reset that the death of a node's process causes, and
	// not at a write after an orderly close.
	isCisco bool

	mu           sync.Mutex
	offline      bool
	hasDiscarded bool
	reading      chan struct{} // closed unless the client is stalled
	open         []*hostConn
	current      *hostConn // the one that was read last

	monitorsAt time.Time // the MonitorStart for tardyDevice is delayed until then
}

func newClientHost(s *stack) *clientHost {
	h := &clientHost{stack: s, reading: make(chan struct{})}
	close(h.reading)
	return h
}

func (h *clientHost) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

// stall keeps the client from reading for a while.
func (h *clientHost) stall(d time.Duration) {
	reading := make(chan struct{})
	h.locked(func() { h.reading = reading })
	time.AfterFunc(d, func() { close(reading) })
}

// disconnect closes the client's connections, and fails new ones for a while.
func (h *clientHost) disconnect(d time.Duration) {
	var open []*hostConn
	h.locked(func() { h.offline, open = true, slices.Clone(h.open) })
	for _, c := range open {
		c.Close()
	}
	time.Sleep(d)
	h.locked(func() { h.offline = false })
}

func (h *clientHost) dial(ctx context.Context, to string) (net.Conn, error) {
	nc, err := h.stack.dial(ctx, to)
	if err != nil {
		return nil, err
	}
	c := &hostConn{Conn: nc, h: h, buffer: make(chan segment, receiveBuffer), closed: make(chan struct{})}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.offline {
		nc.Close()
		return nil, errors.New("the client is away")
	}
	h.open = append(h.open, c)
	go c.receive()
	return c, nil
}

// hostConn is a client's connection. The host's mutex guards what the checks read.
type hostConn struct {
	net.Conn
	h      *clientHost
	buffer chan segment // due is the time of arrival
	rest   segment      // of the one that the client is reading
	closed chan struct{}

	arrived   time.Time
	ended     time.Time
	byNode    bool
	unsent    bool // a write has failed
	events    int  // that the client has read
	responses []response
}

// response is a SystemStatusResponse of the client.
type response struct {
	at     time.Time
	events int // read before it
}

func (c *hostConn) receive() {
	defer close(c.buffer)
	b := make([]byte, 16<<10)
	for {
		n, err := c.Conn.Read(b)
		if err != nil {
			c.h.locked(func() { c.end(errors.Is(err, io.EOF)) })
			return
		}
		select {
		case c.buffer <- segment{time.Now(), slices.Clone(b[:n])}:
		case <-c.closed:
			return
		}
	}
}

func (c *hostConn) end(byNode bool) {
	if c.ended.IsZero() {
		c.ended, c.byNode = time.Now(), byNode
	}
}

func (c *hostConn) Read(b []byte) (int, error) {
	if len(c.rest.data) == 0 {
		next, ok := <-c.buffer
		var reading chan struct{}
		c.h.locked(func() { reading = c.h.reading })
		select {
		case <-reading:
		case <-c.closed:
		}
		isReset := c.h.isCisco && c.peerHasDied()
		c.h.locked(func() {
			c.h.hasDiscarded = c.h.hasDiscarded || ok && (isReset || !slices.Contains(c.h.open, c))
			ok = ok && !isReset && slices.Contains(c.h.open, c)
			if ok {
				c.rest, c.arrived, c.h.current = next, next.due, c
			}
		})
		if !ok {
			return 0, io.EOF
		}
	}
	n := copy(b, c.rest.data)
	c.rest.data = c.rest.data[n:]
	return n, nil
}

func (c *hostConn) peerHasDied() bool {
	c.h.stack.mu.Lock()
	defer c.h.stack.mu.Unlock()
	return c.Conn.(*conn).peerDied
}

// Write fails after the node has closed the connection, and the client's library then closes it unread.
func (c *hostConn) Write(b []byte) (int, error) {
	_, err := c.Conn.Write(b)
	c.h.locked(func() {
		if c.byNode && !c.h.isCisco {
			err = syscall.EPIPE
		}
		c.unsent = err != nil
	})
	if err != nil {
		c.Close()
	}
	return len(b), err
}

// confirmingConn notes a client's SystemStatusResponses and delays a tardy MonitorStart, before
// they may be converted to BER.
type confirmingConn struct {
	net.Conn
	host *hostConn
}

func confirming(nc net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	if bridge, ok := nc.(interface{ NetConn() net.Conn }); ok {
		return confirmingConn{nc, bridge.NetConn().(*hostConn)}, nil
	}
	return confirmingConn{nc, nc.(*hostConn)}, nil
}

func (c confirmingConn) Write(b []byte) (int, error) {
	var delay time.Duration
	c.host.h.locked(func() { delay = time.Until(c.host.h.monitorsAt) })
	if delay > 0 && bytes.Contains(b, []byte("<MonitorStart")) && bytes.Contains(b, []byte(">"+tardyDevice+"<")) {
		request := slices.Clone(b)
		time.AfterFunc(delay, func() { _, _ = c.Conn.Write(request) }) // the reader notices a closed connection
		return len(b), nil
	}
	n, err := c.Conn.Write(b)
	c.host.h.locked(func() {
		if !c.host.unsent && bytes.Contains(b, []byte("<SystemStatusResponse")) {
			c.host.responses = append(c.host.responses, response{time.Now(), c.host.events})
		}
	})
	return n, err
}

// Close discards unread data.
func (c *hostConn) Close() error {
	c.h.locked(func() {
		if i := slices.Index(c.h.open, c); i >= 0 {
			c.h.open = slices.Delete(c.h.open, i, i+1)
			c.end(false)
			close(c.closed)
		}
	})
	return c.Conn.Close()
}
