package linkd

import (
	"context"
	"net"
	"os"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/host"
)

// cut plants a partition: while a file is there, nothing gets through between this node and the
// others, and no connection ends for it. So it is when a network falls silent.
type cut struct {
	file  string
	host  host.Host
	mu    sync.Mutex
	off   bool
	conns map[*cutConn]struct{} // that lost something
}

// cutEvery is how often the file is looked for.
const cutEvery = 20 * time.Millisecond

func newCut(ctx context.Context, h host.Host, file string) *cut {
	c := &cut{file: file, host: h, conns: make(map[*cutConn]struct{})}
	c.look()
	go func() {
		for t := time.NewTicker(cutEvery); ; {
			select {
			case <-t.C:
				c.look()
			case <-ctx.Done():
				t.Stop()
				return
			}
		}
	}()
	return c
}

func (c *cut) look() {
	_, err := os.Stat(c.file)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.off = err == nil; c.off {
		return
	}
	for conn := range c.conns { // its stream has a hole
		_ = conn.Conn.Close()
	}
	clear(c.conns)
}

// drops tells whether something of a connection is lost now.
func (c *cut) drops(conn *cutConn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, broken := c.conns[conn]
	if c.off {
		c.conns[conn] = struct{}{}
	}
	return c.off || broken
}

func (c *cut) dial(ctx context.Context, address string) (net.Conn, error) {
	for {
		c.mu.Lock()
		off := c.off
		c.mu.Unlock()
		if !off {
			break
		}
		select {
		case <-time.After(cutEvery):
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: context.DeadlineExceeded}
		}
	}
	conn, err := c.host.Connect(ctx, address)
	if err != nil {
		return nil, err
	}
	return &cutConn{conn, c}, nil
}

// listener is a port for the others.
func (c *cut) listener(l net.Listener) net.Listener { return cutListener{l, c} }

type cutListener struct {
	net.Listener
	cut *cut
}

func (l cutListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &cutConn{conn, l.cut}, nil
}

type cutConn struct {
	net.Conn
	cut *cut
}

func (c *cutConn) Read(b []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(b); err != nil || !c.cut.drops(c) {
			return n, err
		}
	}
}

func (c *cutConn) Write(b []byte) (int, error) {
	if c.cut.drops(c) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *cutConn) Close() error {
	c.cut.mu.Lock()
	delete(c.cut.conns, c)
	c.cut.mu.Unlock()
	return c.Conn.Close()
}
