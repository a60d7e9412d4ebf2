package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
)

// Socket listens on a path of the host's. Whoever may write there may ask all: the mode of
// the file, 0660, and that of its folder decide. A file that a killed process left is replaced.
func Socket(path string) (net.Listener, error) {
	if c, err := net.Dial("unix", path); err == nil {
		_ = c.Close()
		return nil, fmt.Errorf("listen on %s: another process is using the socket", path)
	}
	if info, err := os.Lstat(path); err == nil && info.Mode()&os.ModeSocket != 0 {
		_ = os.Remove(path)
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o660); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return OnHost(l), nil
}

// OnHost gives the callers of a listener the rights of those on a Socket.
func OnHost(l net.Listener) net.Listener { return socket{l} }

type socket struct{ net.Listener }

func (s socket) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return hostConn{c, userOf(c)}, nil
}

type hostConn struct {
	net.Conn
	user string
}

func (c hostConn) caller() Caller { return Caller{Host: true, User: c.user, Secure: true} }

// Inbox listens for other nodes, whose connections come through a port that knows them.
type Inbox struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

// NewInbox makes an Inbox.
func NewInbox() *Inbox { return &Inbox{conns: make(chan net.Conn), done: make(chan struct{})} }

// Connect gives a node a connection to whoever listens.
func (i *Inbox) Connect(ctx context.Context, node string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case i.conns <- nodeConn{far, node}:
		return near, nil
	case <-i.done:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Accept implements net.Listener.
func (i *Inbox) Accept() (net.Conn, error) {
	select {
	case c := <-i.conns:
		return c, nil
	case <-i.done:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (i *Inbox) Close() error {
	i.once.Do(func() { close(i.done) })
	return nil
}

// Addr implements net.Listener.
func (i *Inbox) Addr() net.Addr { return inboxAddr{} }

type inboxAddr struct{}

func (inboxAddr) Network() string { return "node" }
func (inboxAddr) String() string  { return "Raft port tunnel" }

type nodeConn struct {
	net.Conn
	node string
}

func (c nodeConn) caller() Caller { return Caller{Node: c.node, Secure: true, Address: c.node} }
