package raftnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"
)

// A detour is a tunnel to a node's port through a third node. The handshake runs inside it, so both
// ends authenticate each other as usual.

const (
	// detourPrefix precedes the address in the name of such a tunnel.
	detourPrefix = "port:"
	// detourAfter is the head start of a direct connection.
	detourAfter = 300 * time.Millisecond
)

// Detours says which connections may pass through a third node.
type Detours interface {
	// Via lists the addresses of the nodes through which an address may be reached.
	Via(address string) []string
	// Forwards reports whether this node passes a node's connection on to an address.
	Forwards(from, address string) bool
}

// dialAround connects directly or, if that is slow or fails, through the first detour that works.
// A refusal is final, because it shows that the process has exited. The error is the direct one.
func (p *Port) dialAround(ctx context.Context, address string) (net.Conn, error) {
	var via []string
	if p.cfg.Detours != nil {
		via = p.cfg.Detours.Via(address)
	}
	if len(via) == 0 {
		return p.cfg.Dial(ctx, address)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var directErr error
	results := make(chan net.Conn) // one for each attempt; nil: it failed
	go func() {
		c, err := p.cfg.Dial(ctx, address)
		if directErr = err; err != nil {
			c = nil
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			cancel()
		}
		results <- c
	}()
	for _, node := range via {
		go func() { results <- p.detour(ctx, node, address) }()
	}
	var first net.Conn
	for range 1 + len(via) {
		if c := <-results; first == nil && c != nil {
			first = c
			cancel()
		} else if c != nil {
			c.Close()
		}
	}
	if first == nil {
		return nil, directErr
	}
	return first, nil
}

// detour waits for the direct connection's head start, and returns nil if it fails.
func (p *Port) detour(ctx context.Context, via, address string) net.Conn {
	select {
	case <-time.After(detourAfter):
	case <-ctx.Done():
		return nil
	}
	c, err := p.tunnel(ctx, p.cfg.Dial, via, detourPrefix+address)
	if err != nil {
		return nil
	}
	return c
}

// detoured reports whether a connection runs inside a tunnel.
func (c *conn) detoured() bool {
	_, is := c.raw.(*conn)
	return is
}

// closeDirect closes the direct Raft streams to a node that only a detour has reached. Raft would
// otherwise wait for a timeout on each of them before it opens a new one.
func (l *streamLayer) closeDirect(node string) {
	l.closeDialedIf(node, func(s *stream) bool { return !s.detoured() && !s.transferring(detourAfter) })
}

// forward opens the far half of another node's detour.
func (p *Port) forward(ctx context.Context, from, address string) (net.Conn, error) {
	if p.cfg.Detours == nil || !p.cfg.Detours.Forwards(from, address) {
		return nil, fmt.Errorf("node %s does not forward connections from %s to %s", p.cfg.NodeID, from, address)
	}
	c, err := p.cfg.Dial(ctx, address)
	if err == nil {
		keepOpen(c)
	}
	return c, err
}
