package partition

import (
	"context"
	"net"
	"os"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/daemon/host"
)

// Injector drops the traffic of its connections while a file exists.
type Injector struct {
	file   string
	host   host.Host
	mu     sync.Mutex
	active bool
	conns  map[*lossyConn]struct{} // those that have lost data
}

// pollInterval is the time between checks for the file.
const pollInterval = 20 * time.Millisecond

// New polls for the file until ctx ends.
func New(ctx context.Context, h host.Host, file string) *Injector {
	c := &Injector{file: file, host: h, conns: make(map[*lossyConn]struct{})}
	c.poll()
	go func() {
		for t := time.NewTicker(pollInterval); ; {
			select {
			case <-t.C:
				c.poll()
			case <-ctx.Done():
				t.Stop()
				return
			}
		}
	}()
	return c
}

func (c *Injector) poll() {
	_, err := os.Stat(c.file)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.active = err == nil; c.active {
		return
	}
	for conn := range c.conns { // its stream has a hole
		_ = conn.Conn.Close()
	}
	clear(c.conns)
}

// drops reports whether a connection's data is dropped now.
func (c *Injector) drops(conn *lossyConn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, broken := c.conns[conn]
	if c.active {
		c.conns[conn] = struct{}{}
	}
	return c.active || broken
}

// Dial connects to a peer. It waits while the partition lasts.
func (c *Injector) Dial(ctx context.Context, address string) (net.Conn, error) {
	for {
		c.mu.Lock()
		active := c.active
		c.mu.Unlock()
		if !active {
			break
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: context.DeadlineExceeded}
		}
	}
	conn, err := c.host.Connect(ctx, address)
	if err != nil {
		return nil, err
	}
	return &lossyConn{conn, c}, nil
}

// Listener wraps the port on which peers connect.
func (c *Injector) Listener(l net.Listener) net.Listener { return lossyListener{l, c} }

type lossyListener struct {
	net.Listener
	injector *Injector
}

func (l lossyListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &lossyConn{conn, l.injector}, nil
}

type lossyConn struct {
	net.Conn
	injector *Injector
}

func (c *lossyConn) Read(b []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(b); err != nil || !c.injector.drops(c) {
			return n, err
		}
	}
}

func (c *lossyConn) Write(b []byte) (int, error) {
	if c.injector.drops(c) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *lossyConn) Close() error {
	c.injector.mu.Lock()
	delete(c.injector.conns, c)
	c.injector.mu.Unlock()
	return c.Conn.Close()
}
