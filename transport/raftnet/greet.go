package raftnet

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"
)

// conn is a connection past its hello.
type conn struct {
	net.Conn // TLS or plain
	peer     Peer
	forget   func() bool // has the port not close it any more
	raw      net.Conn    // below TLS
	contact  *contact    // of the peer; may be nil
	path     *path       // on which this node has dialled it; may be nil
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.contact.note()
		c.path.answered()
	}
	return n, err
}

// Close never blocks. It omits TLS's close_notify, whose write waits for 5 s on a dead path with a
// full send buffer: Raft closes a stream that has timed out before it opens the next.
func (c *conn) Close() error {
	defer c.forget()
	return c.raw.Close()
}

// closeWithPort closes a connection when the port closes, unless it is forgotten before.
func (p *Port) closeWithPort(raw net.Conn) (forget func() bool) {
	return context.AfterFunc(p.ctx, func() { raw.Close() })
}

// greet takes an accepted connection through TLS and hello, then serves it.
func (p *Port) greet(raw net.Conn) {
	defer p.closeWithPort(raw)()
	why, err := p.welcome(raw)
	raw.Close()
	if why != "" && p.waiting.remove(raw) && p.ctx.Err() == nil {
		p.refuse(raw, why, err)
	}
}

// welcome shakes hands and serves the connection until it ends. A reason that is not
// empty says that it was refused.
func (p *Port) welcome(raw net.Conn) (why reason, err error) {
	if err := raw.SetDeadline(time.Now().Add(p.cfg.HandshakeTimeout)); err != nil {
		return reasonMalformed, err
	}
	talk, secured := raw, p.ids != nil
	if secured && p.cfg.Open {
		var first [1]byte
		if _, err := io.ReadFull(raw, first[:]); err != nil {
			return reasonSilent, err
		}
		talk, secured = &begun{Conn: raw, first: first[:]}, first[0] == recordHandshake
	}
	var names []string
	if secured {
		t := tls.Server(talk, p.ids.config(x509.ExtKeyUsageClientAuth))
		if err := t.HandshakeContext(p.ctx); err != nil {
			return reasonUntrusted, err
		}
		talk, names = t, p.ids.names(t)
	}
	kind, who, disk, err := readHello(talk)
	if err != nil {
		return reasonMalformed, err
	}
	who.Address = raw.RemoteAddr().String()
	refused := func(why reason, err error) (reason, error) {
		text := string(why)
		if err != nil {
			text = err.Error()
		}
		talk.Write(appendText([]byte{answerNo}, text)) // best effort: it's closed next
		return why, err
	}
	if err := p.trust(who.NodeID, names, kind); err != nil {
		return refused(reasonUntrusted, err)
	}
	if kind == kindRaft && disk != p.cfg.Disk {
		return refused(reasonOtherDisk, nil)
	}
	if kind == kindRaft && p.raft.ctx.Err() != nil {
		return refused(reasonNoRaft, nil)
	}
	defer p.established.Add(-1)
	if p.established.Add(1) > int64(p.cfg.MaxConns) {
		return refused(reasonFull, nil)
	}
	if _, err := talk.Write(appendText([]byte{answerYes}, p.cfg.NodeID, p.cfg.BootID)); err != nil {
		return reasonMalformed, err
	}
	raw.SetDeadline(time.Time{})
	if !p.waiting.remove(raw) || p.ctx.Err() != nil {
		return "", nil // pushed out and counted, or the port closes
	}
	c := &conn{Conn: talk, peer: who, forget: func() bool { return true }, raw: raw, contact: p.contactOf(who.NodeID)}
	switch kind {
	case kindRaft:
		p.raft.serve(c)
	case kindPeer:
		p.serve(c)
	case kindTunnel:
		p.serveTunnel(c)
	}
	return "", nil
}

// The first byte of what speaks TLS, and of what it says to others; that of a hello is a
// letter.
const (
	recordHandshake = 22
	recordAlert     = 21
)

// begun is a connection whose first byte was read already.
type begun struct {
	net.Conn
	first []byte
}

func (b *begun) Read(p []byte) (int, error) {
	if len(b.first) > 0 && len(p) > 0 {
		n := copy(p, b.first)
		b.first = b.first[n:]
		return n, nil
	}
	return b.Conn.Read(p)
}

// trust checks a node ID against the certificate's names, if it has any, and the peers.
// Who isn't a peer yet may ask to become one. Who asks for this very disk by its name was told of
// it by the cluster: it may lead, and be a member that this node, which was away, doesn't know yet.
func (p *Port) trust(nodeID string, names []string, kind byte) error {
	if names != nil && !slices.Contains(names, nodeID) {
		return fmt.Errorf("node %q presented a certificate for %q: issue one whose common name or DNS name is the node ID", nodeID, names)
	}
	if kind != kindPeer && (kind != kindRaft || p.cfg.Disk == "") && !p.cfg.IsPeer(nodeID) {
		return p.notPeer(nodeID)
	}
	return nil
}

func (p *Port) notPeer(nodeID string) error {
	return fmt.Errorf("node %q is not a peer of %q: start it with this cluster's peer blocks, so that it joins; if it has old data, run linkd rejoin on its host", nodeID, p.cfg.NodeID)
}

// errTLS: the other end doesn't speak TLS, or nobody there is believed.
var errTLS = errors.New("TLS handshake")

// SplitDisk takes apart the address of a Raft server: where its port is, and which disk it
// writes to, after a "/". Disks without a name add nothing.
func SplitDisk(address string) (port, disk string) {
	port, disk, _ = strings.Cut(address, "/")
	return port, disk
}

// JoinDisk puts it together.
func JoinDisk(port, disk string) string {
	if disk == "" {
		return port
	}
	return port + "/" + disk
}

// dialer opens a plain connection.
type dialer func(ctx context.Context, address string) (net.Conn, error)

// opener opens a connection of a kind, and takes it through TLS and hello.
type opener func(ctx context.Context, kind byte, address string) (*conn, error)

func (p *Port) dialBy(ctx context.Context, open dialer, kind byte, address string) (*conn, error) {
	if p.ctx.Err() != nil {
		return nil, ErrClosed
	}
	ctx, cancel := context.WithTimeout(ctx, p.cfg.HandshakeTimeout)
	defer cancel()
	c, err := p.connect(ctx, open, kind, address, p.ids != nil)
	if errors.Is(err, errTLS) && p.cfg.Open {
		c, err = p.connect(ctx, open, kind, address, false)
	}
	if err != nil {
		return nil, fmt.Errorf("connect to node at %s: %w", address, err)
	}
	return c, nil
}

func (p *Port) connect(ctx context.Context, open dialer, kind byte, address string, secured bool) (_ *conn, err error) {
	host, disk := SplitDisk(address)
	raw, err := open(ctx, host)
	if err != nil {
		return nil, err
	}
	keepOpen(raw)
	if tcp, ok := raw.(interface{ SetLinger(seconds int) error }); ok && kind == kindTunnel {
		_ = tcp.SetLinger(0) // it fails on a connection that is over, and so does the hello
	}
	forget := p.closeWithPort(raw)
	defer func() {
		if err != nil {
			forget()
			raw.Close()
			if ctx.Err() != nil {
				err = errors.Join(context.Cause(ctx), err)
			}
		}
	}()
	// The deadline is the context's: a cancelled dial must not wait for the far end.
	unhook := context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })
	defer unhook()

	talk := raw
	if kind == kindRaft {
		talk = &patientConn{Conn: raw}
	}
	var names []string
	want := p.cfg.NodeAt(host)
	if secured {
		t := tls.Client(talk, p.ids.config(x509.ExtKeyUsageServerAuth))
		if err := t.HandshakeContext(ctx); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
				err = fmt.Errorf("the other node closed the connection: check that it has the cluster secret: %w", err)
			}
			return nil, fmt.Errorf("%w: %w", errTLS, err)
		}
		talk, names = t, p.ids.names(t)
		if names != nil && want != "" && !slices.Contains(names, want) {
			return nil, fmt.Errorf("expected node %q, but the certificate names %q: check the address and the certificate", want, names)
		}
	}
	if _, err := talk.Write(appendHello(nil, kind, p.cfg.NodeID, p.cfg.BootID, disk)); err != nil {
		return nil, fmt.Errorf("send the handshake: %w", err)
	}
	who, err := readAnswer(talk)
	if alert := new(net.OpError); errors.As(err, &alert) && alert.Op == "remote error" {
		return nil, fmt.Errorf("the other node has no cluster secret, or a different one: %w", err)
	}
	if err != nil {
		return nil, err
	}
	if want != "" && who.NodeID != want {
		return nil, fmt.Errorf("expected node %q, but node %q responded: check the address", want, who.NodeID)
	}
	if err := p.trust(who.NodeID, names, kind); err != nil {
		return nil, err
	}
	if !unhook() {
		return nil, errors.New("handshake timed out")
	}
	who.Address = address
	return &conn{Conn: talk, peer: who, forget: forget, raw: raw, contact: p.contactOf(who.NodeID)}, nil
}

// Probe asks who answers at an address, on a new connection over the path in use. A node that is
// known by its boot ID and answers with another one has restarted; an error
// that is syscall.ECONNREFUSED says that nobody listens there. A time limit or
// any other error says nothing about the node.
func (p *Port) Probe(ctx context.Context, address string) (nodeID, bootID string, err error) {
	return identify(p.dial(ctx, kindPeer, address))
}

// ProbeDirect is Probe without detours.
func (p *Port) ProbeDirect(ctx context.Context, address string) (nodeID, bootID string, err error) {
	return identify(p.dialDirect(ctx, kindPeer, address))
}

// identify closes a probe's connection, and returns who has answered on it.
func identify(c *conn, err error) (nodeID, bootID string, _ error) {
	if err != nil {
		return "", "", err
	}
	c.Close()
	return c.peer.NodeID, c.peer.BootID, nil
}
