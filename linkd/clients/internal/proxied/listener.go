package proxied

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
)

const (
	headerLimit = 5 * time.Second
	// maxPending bounds the connections whose header is awaited. A further one is closed.
	maxPending = 4096
)

type accepted struct {
	conn net.Conn
	err  error
}

// listener reads each header on a goroutine of its own, so that a slow proxy delays no other client.
type listener struct {
	net.Listener
	isProxy  func(netip.Addr) bool
	rejected func(peer string, err error)

	ctx      context.Context
	stop     context.CancelFunc
	running  sync.WaitGroup
	pending  chan struct{} // one element per awaited header
	accepted chan accepted
}

// Listen wraps a listener, and owns it. A connection from a proxy must start with a header; rejected
// is called for each that does not. Other connections pass unchanged.
func Listen(inner net.Listener, isProxy func(netip.Addr) bool, rejected func(peer string, err error)) net.Listener {
	l := &listener{Listener: inner, isProxy: isProxy, rejected: rejected, pending: make(chan struct{}, maxPending), accepted: make(chan accepted)}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.running.Go(l.run)
	return l
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.stop()
	err := l.Listener.Close()
	l.running.Wait()
	return err
}

func (l *listener) run() {
	for l.ctx.Err() == nil {
		c, err := l.Listener.Accept()
		if err != nil || !l.fromProxy(c) {
			l.deliver(accepted{c, err})
			continue
		}
		select {
		case l.pending <- struct{}{}:
			l.running.Go(func() { l.admit(c); <-l.pending })
		default:
			l.reject(c, fmt.Errorf("too many connections (%d) have not sent their PROXY header yet", maxPending))
		}
	}
}

func (l *listener) fromProxy(c net.Conn) bool {
	peer, err := netip.ParseAddrPort(c.RemoteAddr().String())
	return err == nil && l.isProxy(peer.Addr().Unmap())
}

func (l *listener) deliver(a accepted) {
	select {
	case l.accepted <- a:
	case <-l.ctx.Done():
		if a.err == nil {
			_ = a.conn.Close()
		}
	}
}

func (l *listener) reject(c net.Conn, err error) {
	if l.ctx.Err() == nil {
		l.rejected(c.RemoteAddr().String(), err)
	}
	_ = c.Close()
}

func (l *listener) admit(raw net.Conn) {
	unhook := context.AfterFunc(l.ctx, func() { _ = raw.Close() })
	c, err := readHeader(raw)
	if unhook(); err != nil {
		l.reject(raw, fmt.Errorf("read the PROXY header (enable send-proxy-v2 at the proxy, or remove it from proxy_protocol): %w", err))
		return
	}
	l.deliver(accepted{conn: c})
}

func readHeader(raw net.Conn) (*Conn, error) {
	if err := raw.SetReadDeadline(time.Now().Add(headerLimit)); err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(raw, 256)
	header, err := proxyproto.Read(r)
	if err != nil {
		return nil, err
	}
	c := &Conn{Conn: raw, client: raw.RemoteAddr()}
	if source, _, ok := header.TCPAddrs(); ok && header.Command.IsProxy() {
		c.client = source
	} else if header.Command.IsProxy() && !header.TransportProtocol.IsUnspec() {
		return nil, errors.New("the client's address is not a TCP address")
	}
	c.rest, _ = r.Peek(r.Buffered())
	return c, raw.SetReadDeadline(time.Time{})
}

// Conn is a connection through a proxy. A proxy's own connection, such as a health check, keeps the
// proxy's address.
type Conn struct {
	net.Conn
	client net.Addr
	rest   []byte // received with the header
}

// RemoteAddr is the client's address.
func (c *Conn) RemoteAddr() net.Addr { return c.client }

// NetConn is the connection to the proxy.
func (c *Conn) NetConn() net.Conn { return c.Conn }

func (c *Conn) Read(b []byte) (int, error) {
	if len(c.rest) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// CloseWrite shuts the sending side down, if the connection can.
func (c *Conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
