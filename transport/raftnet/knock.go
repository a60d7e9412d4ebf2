package raftnet

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// Knock returns nil as soon as the host at an address accepts a connection on the path in use. Its
// kernel does that alone, so a stalled process passes. The handshake follows in the background,
// because the far node would otherwise report an unknown client at its port.
func (p *Port) Knock(ctx context.Context, address string) error {
	host, _ := SplitDisk(address)
	open := dialer(p.cfg.Dial)
	if w := p.pathInUse(host); w != nil {
		open = p.timedDialer(w)
	}
	raw, err := open(ctx, host)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		raw.Close()
		return nil
	}
	p.wg.Go(func() {
		defer raw.Close()
		opened := func(context.Context, string) (net.Conn, error) { return raw, nil }
		_, _, _ = identify(p.dialBy(p.ctx, opened, kindPeer, address))
	})
	return nil
}

// RoundTrip returns how long the host at an address takes to accept a connection on the path in use. It is
// 0 before the first connection, and on a port without Config.Detours.
func (p *Port) RoundTrip(address string) time.Duration {
	host, _ := SplitDisk(address)
	if w := p.pathInUse(host); w != nil {
		return w.connects.usual()
	}
	return 0
}

// pathInUse returns nil for an address that has not been dialled.
func (p *Port) pathInUse(address string) *path {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.paths[address]
}

// timedDialer returns the dialer of a path, which also measures that path.
func (p *Port) timedDialer(w *path) dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		began := time.Now()
		raw, err := p.dialerVia(w.via)(ctx, address)
		if err == nil {
			w.connects.add(time.Since(began))
		}
		return raw, err
	}
}

// connectSamples is how many connections a round trip is the minimum of. Several that were opened
// together may all have waited for the end of an outage.
const connectSamples = 8

// connectTimes has the times that the last connections of a path took to be accepted.
type connectTimes struct {
	mu    sync.Mutex
	times []time.Duration
}

func (c *connectTimes) add(took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.times) == connectSamples {
		c.times = c.times[1:]
	}
	c.times = append(c.times, took)
}

func (c *connectTimes) usual() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.times) == 0 {
		return 0
	}
	return slices.Min(c.times)
}
