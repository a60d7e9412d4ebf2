package raftnet

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Call asks the node at an address to carry out a method, and waits for its
// answer, the end of ctx or the end of the connection. Calls to one address
// share one connection, which is kept; any number may be in flight. The time
// left in ctx and its end are passed on to the handler.
//
// An error is *Error if the other node answered with one; ErrNotSent if nothing
// was sent; ErrNoAnswer if it is unknown whether the call was carried out.
func (p *Port) Call(ctx context.Context, address, method string, payload []byte) ([]byte, error) {
	result, err := p.call(ctx, address, method, payload)
	p.count(func(s *Stats) { s.CallsSent++ })
	if err != nil {
		p.count(func(s *Stats) { s.CallsFailed++ })
		return nil, fmt.Errorf("RPC %s to %s: %w", method, address, err)
	}
	return result, nil
}

func (p *Port) call(ctx context.Context, address, method string, payload []byte) ([]byte, error) {
	if len(method) > maxName || len(payload) > MaxFrame-frameHead-4-1-len(method) {
		return nil, fmt.Errorf("%w: %w: %d bytes, at most %d", ErrNotSent, ErrTooLarge, len(payload), MaxFrame-frameHead-5-len(method))
	}
	c, err := p.callerTo(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	return c.call(ctx, method, payload)
}

// dialing is a connection to an address, or one that is being made.
type dialing struct {
	ready  chan struct{}
	caller *caller
	err    error
}

// callerTo returns the connection to an address. One that must be made first is
// made by the port: it doesn't fail with the first caller who gives up.
func (p *Port) callerTo(ctx context.Context, address string) (*caller, error) {
	if p.ctx.Err() != nil {
		return nil, ErrClosed
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p.mu.Lock()
	at := p.dialed[address]
	if at == nil {
		at = &dialing{ready: make(chan struct{})}
		p.dialed[address] = at
		p.wg.Go(func() { p.runCaller(address, at) })
	}
	p.mu.Unlock()
	select {
	case <-at.ready:
		return at.caller, at.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// runCaller makes a connection and serves it until it ends.
func (p *Port) runCaller(address string, at *dialing) {
	forget := func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.dialed[address] == at {
			delete(p.dialed, address)
		}
	}
	began := time.Now()
	c, err := p.dial(p.ctx, kindPeer, address)
	if err != nil {
		forget()
		if p.ctx.Err() != nil {
			err = ErrClosed
		}
		at.err = err
		close(at.ready)
		return
	}
	at.caller = &caller{conn: c, out: newOutbox(c, p.cfg.IdleTimeout), setup: time.Since(began), sent: make(chan uint64, 1), waiting: make(map[uint64]chan answer)}
	at.caller.handshake = at.caller.setup
	close(at.ready)
	var wg sync.WaitGroup
	wg.Go(at.caller.out.run)
	wg.Go(func() {
		if err := p.watch(at.caller, address); err != nil {
			p.cfg.Logger.Warn("replacing silent connections: a firewall may have dropped them", "to", c.peer.NodeID)
			forget()
			p.raft.closeDialed(c.peer.NodeID, 2*at.caller.patience())
			at.caller.out.fail(err)
		}
	})
	if err = at.caller.read(p.cfg.IdleTimeout); errors.Is(err, os.ErrDeadlineExceeded) {
		p.raft.closeDialed(c.peer.NodeID, p.cfg.IdleTimeout/2)
	}
	forget() // first, so that whoever hears of the end gets a new connection
	at.caller.out.fail(err)
	wg.Wait()
}

// caller is the calling half of a peer connection.
type caller struct {
	conn   *conn
	out    *outbox
	setup  time.Duration // of its handshake: at least two round trips
	frames atomic.Uint64 // received
	sent   chan uint64   // one slot: frames, when a call was sent

	mu      sync.Mutex
	last    uint64
	waiting map[uint64]chan answer
	// handshake estimates an undisturbed handshake. It is at most setup.
	handshake time.Duration
}

type answer struct {
	payload []byte
	err     error
}

func (c *caller) call(ctx context.Context, method string, payload []byte) ([]byte, error) {
	reply := make(chan answer, 1)
	c.mu.Lock()
	c.last++
	id := c.last
	c.waiting[id] = reply
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		delete(c.waiting, id)
		c.mu.Unlock()
	}()
	var limit time.Duration
	if end, ok := ctx.Deadline(); ok {
		limit = max(time.Until(end), time.Millisecond)
	}
	began := time.Now()
	select {
	case c.sent <- c.frames.Load():
	default:
	}
	select {
	case c.out.queue <- callFrame(id, limit, method, payload):
	case <-c.out.done:
		return nil, fmt.Errorf("%w: %w", ErrNotSent, c.out.err)
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrNotSent, ctx.Err())
	}
	select {
	case a := <-reply:
		c.noteRoundTrip(time.Since(began))
		return a.payload, a.err
	case <-ctx.Done():
		select { // best effort: the handler has the time limit as well
		case c.out.queue <- newFrame(frameCancel, id, 0):
		default:
		}
		return nil, fmt.Errorf("%w: %w", ErrNoAnswer, ctx.Err())
	case <-c.out.done:
		select {
		case a := <-reply: // it came just before the end
			return a.payload, a.err
		default:
		}
		return nil, fmt.Errorf("%w: %w", ErrNoAnswer, c.out.err)
	}
}

// read hands out answers until the connection ends.
func (c *caller) read(idle time.Duration) error {
	r := bufio.NewReaderSize(c.out.c, 32<<10)
	for {
		c.out.c.SetReadDeadline(time.Now().Add(idle))
		kind, id, n, err := readHead(r)
		if err != nil {
			return err
		}
		body, err := readBody(r, n)
		if err != nil {
			return err
		}
		c.frames.Add(1)
		var a answer
		switch kind {
		case framePong:
			continue
		case frameResult:
			a.payload = body
		case frameFailure:
			e, err := parseFailure(body)
			if err != nil {
				return err
			}
			a.err = e
		default:
			return fmt.Errorf("%w: type %d in a response", errBadFrame, kind)
		}
		c.mu.Lock()
		reply := c.waiting[id]
		delete(c.waiting, id)
		c.mu.Unlock()
		if reply != nil { // else its caller gave up
			reply <- a
		}
	}
}
