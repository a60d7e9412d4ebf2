package raftnet

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// A firewall that restarts forgets all its connections and sends no reset. TCP keepalives take
// 20 s to notice, and each pooled Raft stream costs an RPC timeout when it is next used. So the
// peer connection is the probe for all connections to its address: if it stays silent while a new
// connection succeeds, it is closed together with the Raft streams.

// minPatience is the shortest silence that raises a doubt.
const minPatience = 100 * time.Millisecond

// handshakeTrips is the number of round trips that a new connection is assumed to need.
const handshakeTrips = 4

var errStale = errors.New("the connection is silent although a new one works")

// watch returns errStale once the connection has proved stale, and nil when it ends otherwise.
func (p *Port) watch(c *caller, address string) error {
	idle := time.NewTicker(p.cfg.IdleTimeout / 3)
	defer idle.Stop()
	for {
		var seen uint64
		select {
		case seen = <-c.sent:
		case <-idle.C:
			seen = c.frames.Load()
			c.ping()
		case <-c.out.done:
			return nil
		}
		patience := c.patience()
		for since := time.Now(); c.silent(seen, patience); since = time.Now() {
			c.conn.path.expect(since)
			if c.ping(); !c.silent(seen, patience) {
				break
			}
			if c.conn.transferring(patience) { // the ping waits behind a large call
				continue
			}
			took, ok := p.answers(c, address)
			if ok && took > patience { // an outage may have ended during the attempt
				took, ok = p.answers(c, address)
			}
			// An overloaded peer is slow on every connection, and closing its Raft streams can cost the lease.
			if ok && c.silent(seen, max(patience, took)) {
				return errStale
			}
		}
	}
}

// patience is how long a response may take before the connection is doubted.
func (c *caller) patience() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return min(max(c.handshake, minPatience), time.Second)
}

// noteRoundTrip corrects the estimate of a handshake by the duration of a call. The connection's own
// handshake can include an outage, and would then delay every later detection by seconds.
func (c *caller) noteRoundTrip(took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handshake = min(c.handshake, handshakeTrips*took)
}

// silent waits, and reports whether the connection is still open and has had no frame since the
// count seen.
func (c *caller) silent(seen uint64, wait time.Duration) bool {
	select {
	case <-time.After(wait):
		return c.frames.Load() == seen
	case <-c.out.done:
		return false
	}
}

func (c *caller) ping() {
	select {
	case c.out.queue <- newFrame(framePing, 0, 0):
	default: // the queued calls will be answered
	}
}

// answers reports whether a new connection to the address of c succeeds, and how long that takes.
func (p *Port) answers(c *caller, address string) (took time.Duration, ok bool) {
	ctx, cancel := context.WithTimeout(p.ctx, max(time.Second, 2*c.setup))
	defer cancel()
	began := time.Now()
	_, _, err := p.Probe(ctx, address)
	return time.Since(began), err == nil
}

// closeDialed closes the Raft streams that this node opened to another. It spares those that were
// transferring within the given time: they work, and their load may have caused the silence.
func (l *streamLayer) closeDialed(node string, within time.Duration) {
	var stale []*stream
	l.mu.Lock()
	for s := range l.open {
		if !s.accepted && s.peer.NodeID == node && !s.transferring(within) {
			stale = append(stale, s)
		}
	}
	l.mu.Unlock()
	for _, s := range stale {
		s.Close()
	}
}

// contact is when a node was last heard, as time since its port was created.
type contact struct {
	began time.Time
	last  atomic.Int64
}

func (c *contact) note() {
	if c != nil {
		c.last.Store(int64(time.Since(c.began)))
	}
}

// contactOf notes a handshake with a node. It returns nil for one that is not a peer, so that
// unknown nodes take no memory.
func (p *Port) contactOf(node string) *contact {
	known, ok := p.contacts.Load(node)
	if !ok {
		if !p.cfg.IsPeer(node) {
			return nil
		}
		known, _ = p.contacts.LoadOrStore(node, &contact{began: p.began})
	}
	c := known.(*contact)
	c.note()
	return c
}

// Silence returns how long ago a peer last sent anything on any connection, or the age of the
// port if it never has.
func (p *Port) Silence(node string) time.Duration {
	if c, ok := p.contacts.Load(node); ok {
		return time.Since(p.began) - time.Duration(c.(*contact).last.Load())
	}
	return time.Since(p.began)
}
