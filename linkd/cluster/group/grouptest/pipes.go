package grouptest

import (
	"net"
	"net/netip"
	"sync"
)

// Pipes is a net.Listener of pipes, so that clients run in a synctest bubble.
type Pipes struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

// NewPipes makes one.
func NewPipes() *Pipes { return &Pipes{conns: make(chan net.Conn), done: make(chan struct{})} }

// Accept implements net.Listener.
func (l *Pipes) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *Pipes) Close() error { l.once.Do(func() { close(l.done) }); return nil }

// Addr implements net.Listener.
func (l *Pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }

// Dial connects from an IP address.
func (l *Pipes) Dial(from string) net.Conn {
	near, far := net.Pipe()
	l.Connect(&pipe{far, net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(from), 4711))})
	return near
}

// Connect has the far end of a connection accepted, or closed if nobody listens any more.
func (l *Pipes) Connect(far net.Conn) {
	select {
	case l.conns <- far:
	case <-l.done:
		_ = far.Close()
	}
}

// pipe is the far end of a pipe from an address.
type pipe struct {
	net.Conn
	from net.Addr
}

func (p *pipe) RemoteAddr() net.Addr { return p.from }
