package raftnet

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

// direct is the via of a path without a third node.
const direct = ""

// path is the way by which this node dials an address, from its choice to its replacement.
type path struct {
	address string
	// via is the address of the node that forwards the connections, or direct.
	via string

	// ctx ends when the path is replaced, and with the port. Its dials then start again on the next path,
	// and its Raft streams and peer connections are closed.
	ctx context.Context
	end context.CancelFunc

	// unanswered is when the oldest attempt began that no response has followed; nil: there is none.
	unanswered atomic.Pointer[time.Time]
	expected   chan struct{} // one slot: an attempt was made

	connects connectTimes
}

// expect notes an attempt that the far node should respond to.
func (w *path) expect(since time.Time) {
	if w != nil {
		w.unanswered.CompareAndSwap(nil, &since)
		select {
		case w.expected <- struct{}{}:
		default:
		}
	}
}

// answered notes a response. It is called for each read, so it writes only if it must.
func (w *path) answered() {
	if w != nil && w.unanswered.Load() != nil {
		w.unanswered.Store(nil)
	}
}

// restartWait makes a path that is still without a response wait from now on.
func (w *path) restartWait() {
	if since := w.unanswered.Load(); since != nil {
		w.unanswered.CompareAndSwap(since, new(time.Now()))
	}
}

// waitingSince returns the zero time if no response is due.
func (w *path) waitingSince() time.Time {
	if since := w.unanswered.Load(); since != nil {
		return *since
	}
	return time.Time{}
}

// staysSilent waits until a wait for a response has lasted for a time, and reports whether it goes on.
func (w *path) staysSilent(since time.Time, length time.Duration) bool {
	if since.IsZero() {
		return false
	}
	select {
	case <-time.After(time.Until(since.Add(length))):
		return w.waitingSince().Equal(since)
	case <-w.ctx.Done():
		return false
	}
}

// pathTo returns the path in use.
func (p *Port) pathTo(address string) *path {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paths[address] == nil {
		p.startPath(address, direct)
	}
	return p.paths[address]
}

// startPath needs the lock.
func (p *Port) startPath(address, via string) {
	w := &path{address: address, via: via, expected: make(chan struct{}, 1)}
	w.ctx, w.end = context.WithCancel(p.ctx)
	p.paths[address] = w
	if p.ctx.Err() != nil {
		return
	}
	p.wg.Go(func() { p.replaceOnFailure(w) })
	if via != direct {
		p.wg.Go(func() { p.returnToDirect(w) })
	}
}

// replace ends a path, unless it has ended, and uses another.
func (p *Port) replace(old *path, via string) {
	p.mu.Lock()
	inUse := old.ctx.Err() == nil
	if inUse {
		p.startPath(old.address, via)
		old.end()
	}
	p.mu.Unlock()
	switch {
	case inUse && via == direct:
		p.cfg.Logger.Info("connecting to a node directly again", "to", old.address)
	case inUse:
		p.cfg.Logger.Warn("path to a node has failed: connecting through another node", "to", old.address, "through", via)
	}
}

// dial opens a connection of a kind on the path in use, and takes it through TLS and hello within ctx and
// the handshake's time limit. The caller closes the connection.
func (p *Port) dial(ctx context.Context, kind byte, address string) (*conn, error) {
	if p.cfg.Detours == nil {
		return p.dialDirect(ctx, kind, address)
	}
	host, _ := SplitDisk(address)
	for {
		w := p.pathTo(host)
		c, err := p.dialOn(ctx, w, kind, address)
		replaced := w.ctx.Err() != nil && p.ctx.Err() == nil
		if err == nil || !replaced || ctx.Err() != nil {
			return c, err
		}
	}
}

func (p *Port) dialDirect(ctx context.Context, kind byte, address string) (*conn, error) {
	return p.dialBy(ctx, p.cfg.Dial, kind, address)
}

// dialOn is one attempt of dial. If a detour reports a failure, it also tries the direct path, because
// only a direct refusal shows that the node's process has exited.
func (p *Port) dialOn(ctx context.Context, w *path, kind byte, address string) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.HandshakeTimeout)
	defer cancel()
	defer context.AfterFunc(w.ctx, cancel)()
	w.expect(time.Now())
	connected := false
	open := func(ctx context.Context, host string) (net.Conn, error) {
		raw, err := p.timedDialer(w)(ctx, host)
		connected = err == nil
		return raw, err
	}
	c, err := p.dialBy(ctx, open, kind, address)
	switch {
	case err == nil:
		w.answered()
		c.follow(w, kind)
	case ctx.Err() != nil:
	case connected: // the far node has rejected the handshake, which another path would not change
		w.answered()
	case w.via != direct:
		return p.dialDirect(ctx, kind, address)
	}
	return c, err
}

// follow makes a new connection evidence for its path, and closes it with that path. A tunnel stays
// open, because its user would lose a session that may still work.
func (c *conn) follow(w *path, kind byte) {
	c.path = w
	if kind == kindTunnel {
		return
	}
	forgetPort := c.forget
	forgetPath := context.AfterFunc(w.ctx, func() { c.raw.Close() })
	c.forget = func() bool {
		forgetPath()
		return forgetPort()
	}
}

// transferring reports whether the far host acknowledges the data of a Raft stream on a path. The path
// then works, and its load has delayed the responses.
func (l *streamLayer) transferring(w *path, within time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for s := range l.open {
		if s.path == w && s.transferring(within) {
			return true
		}
	}
	return false
}
