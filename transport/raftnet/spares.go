package raftnet

import (
	"context"
	"time"
)

// A new leader needs several Raft streams to each member, one after the other, and each takes two or three
// round trips to open. A follower that expects an election opens them beforehand.

const (
	// spareStreams are those for heartbeats, single appends and the pipeline. A vote reuses one.
	spareStreams = 3
	// spareLife is how long a spare stream waits for Raft.
	spareLife = 3 * time.Second
)

// Preconnect opens the connection for calls and some spare Raft streams to an address, in the
// background. The next dials of Raft take those streams. It does nothing while earlier ones may still wait.
func (p *Port) Preconnect(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return
	}
	spares := make(chan *conn)
	if _, waiting := p.raft.spares.LoadOrStore(address, spares); waiting {
		return
	}
	ctx, cancel := context.WithTimeout(p.raft.ctx, spareLife)
	for range spareStreams {
		p.wg.Go(func() { p.offerStream(ctx, address, spares) })
	}
	p.wg.Go(func() {
		defer cancel()
		_, _ = p.callerTo(ctx, address) // the first call reports a failure
		<-ctx.Done()
		p.raft.spares.Delete(address)
	})
}

func (p *Port) offerStream(ctx context.Context, address string, spares chan<- *conn) {
	c, err := p.dial(ctx, kindRaft, address)
	if err != nil {
		return
	}
	select {
	case spares <- c:
	case <-ctx.Done():
		c.Close()
	}
}

// spareOrNew returns a Raft stream's connection.
func (l *streamLayer) spareOrNew(ctx context.Context, address string) (*conn, error) {
	if spares, ok := l.spares.Load(address); ok {
		select {
		case c := <-spares.(chan *conn):
			return c, nil
		default:
		}
	}
	return l.port.dial(ctx, kindRaft, address)
}
