package sipnet

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/emiago/sipgo/sip"
	"github.com/holdline/holdline/transport/lib/connlimit"
)

const (
	// maxConnections bounds those that others open to one port.
	maxConnections = 10_000
	// maxMessage bounds a message, in bytes, and with it what a connection may have wait.
	maxMessage = 32 << 10
	// messageLimit is how long one message may take to arrive, and the TLS handshake.
	messageLimit = 10 * time.Second
	// writeLimit is how long a connection may take nothing, and a dial last.
	writeLimit = 5 * time.Second
	// acceptPause is for a system that can't open connections at the moment.
	acceptPause = 100 * time.Millisecond
)

// Why a peer is complained about.
const (
	Unreadable  = "unreadable"
	TooSlow     = "too slow"
	Unreachable = "unreachable"
)

// ErrGone is why nothing can be sent to a peer that had opened a connection.
var ErrGone = errors.New("the peer's connection is closed")

// Sockets are open ports.
type Sockets struct {
	UDP      *net.UDPConn
	TCP, TLS net.Listener // TLS: nil for none
}

// Listen opens an address for UDP and TCP, and another for TLS unless that is empty.
func Listen(address, secure string) (_ *Sockets, err error) {
	s := new(Sockets)
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if s.TCP, err = net.Listen("tcp", address); err != nil {
		return nil, err
	}
	// A free port was chosen, if the address names none.
	host, _, _ := net.SplitHostPort(address)
	_, port, _ := net.SplitHostPort(s.TCP.Addr().String())
	at, err := net.ResolveUDPAddr("udp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, err
	}
	if s.UDP, err = net.ListenUDP("udp", at); err != nil {
		return nil, err
	}
	_ = s.UDP.SetReadBuffer(4 << 20) // for when all phones come at once; the system may give less
	if secure != "" {
		s.TLS, err = net.Listen("tcp", secure)
	}
	return s, err
}

// Close closes all.
func (s *Sockets) Close() {
	if s.UDP != nil {
		_ = s.UDP.Close()
	}
	for _, l := range []net.Listener{s.TCP, s.TLS} {
		if l != nil {
			_ = l.Close()
		}
	}
}

// Options say what becomes of messages. Both functions are called by many goroutines, and what
// they wait for everybody waits for.
type Options struct {
	Receive func(m sip.Message, from Peer)
	Bad     func(from Peer, reason string, err error)
	TLS     *tls.Config // for Sockets.TLS
}

// Port sends and receives messages.
type Port struct {
	*Sockets
	o      Options
	parser *sip.Parser

	mu      sync.Mutex
	streams map[Peer]*stream
	ctx     context.Context // of Serve; nil: it hasn't begun, or is over
	tasks   sync.WaitGroup
}

// New makes a port on open sockets, which it closes when it ends.
func New(s *Sockets, o Options) *Port {
	own := sip.HeadersParser{}
	for _, name := range []string{"via", "v", "route", "max-forwards", "content-length", "l"} {
		own[name] = sip.DefaultHeadersParser()[name]
	}
	own["via"] = tolerant(own["via"])
	own["v"] = own["via"]
	p := &Port{Sockets: s, o: o, parser: sip.NewParser(sip.WithHeadersParsers(own)), streams: make(map[Peer]*stream)}
	p.parser.MaxMessageLength = maxMessage
	return p
}

var spaceBeforeParameter = regexp.MustCompile(`([ \t]+);`)

// tolerant lets a Via have white space before a semicolon (RFC 3261, 25.1), where the library would
// drop its port and parameters. The length is kept, because the library reports offsets.
func tolerant(parse sip.HeaderParser) sip.HeaderParser {
	return func(name []byte, text string) (sip.Header, error) {
		if !strings.Contains(text, `"`) {
			text = spaceBeforeParameter.ReplaceAllString(text, ";$1")
		}
		return parse(name, text)
	}
}

// Serve receives until ctx ends. Any other end is an error.
func (p *Port) Serve(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer p.tasks.Wait()
	defer cancel(nil)
	p.mu.Lock()
	p.ctx = ctx
	p.mu.Unlock()
	p.tasks.Go(func() { cancel(p.datagrams()) })
	p.tasks.Go(func() { cancel(p.accept(ctx, p.TCP, "tcp")) })
	if p.TLS != nil {
		p.tasks.Go(func() { cancel(p.accept(ctx, p.TLS, "tls")) })
	}
	<-ctx.Done()
	p.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ctx = nil // nothing new begins
	for _, s := range p.streams {
		s.end()
	}
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

func (p *Port) datagrams() error {
	buf := make([]byte, 64<<10)
	for {
		n, at, err := p.UDP.ReadFromUDPAddrPort(buf)
		if err != nil {
			return fmt.Errorf("receive datagrams: %w", err)
		}
		p.Datagram(buf[:n], Peer{"udp", netip.AddrPortFrom(at.Addr().Unmap(), at.Port())})
	}
}

// Datagram takes in what one has brought.
func (p *Port) Datagram(data []byte, from Peer) {
	if len(data) <= 4 {
		return // it keeps a way through a gateway open
	}
	if isSTUN(data) {
		if response := stunResponse(data, from.Address); response != nil && p.UDP != nil {
			_, _ = p.UDP.WriteToUDPAddrPort(response, from.Address) // the phone retransmits
		}
		return
	}
	if err := guard(func() error {
		m, err := p.parser.ParseSIP(data)
		if err == nil {
			err = p.take(m, from)
		}
		return err
	}); err != nil {
		p.o.Bad(from, Unreadable, err)
	}
}

// take hands on a message, unless others may read it otherwise than this node: they would find
// another one in it, of whose sender nobody here has judged.
func (p *Port) take(m sip.Message, from Peer) error {
	head, _, _ := bytes.Cut(text(m), []byte("\r\n\r\n"))
	if bytes.Count(head, []byte("\n")) != bytes.Count(head, []byte("\r\n")) {
		return errors.New("a header line contains a bare line feed")
	}
	if len(m.GetHeaders("Content-Length")) > 1 { // the short form is read as this, too
		return errors.New("the message has more than one Content-Length")
	}
	p.o.Receive(m, from)
	return nil
}

// guard makes a panic an error: what strangers send must not end a node, whatever a library
// makes of it.
func guard(do func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("the message cannot be processed: %v", r)
		}
	}()
	return do()
}

func (p *Port) accept(ctx context.Context, l net.Listener, transport string) error {
	for l = connlimit.Bounded(l, maxConnections); ; {
		nc, err := l.Accept()
		switch {
		case err == nil:
			at, _ := netip.ParseAddrPort(nc.RemoteAddr().String())
			if transport == "tls" {
				nc = tls.Server(nc, p.o.TLS)
			}
			p.begin(Peer{transport, netip.AddrPortFrom(at.Addr().Unmap(), at.Port())}, nc)
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept connections: %w", err)
		default: // out of descriptors, say: others go on
			select {
			case <-time.After(acceptPause):
			case <-ctx.Done():
			}
		}
	}
}

// Send sends a message to whom one came from.
func (p *Port) Send(to Peer, m sip.Message) error {
	if to.Transport == "udp" {
		_, err := p.UDP.WriteToUDPAddrPort(text(m), to.Address)
		return err
	}
	p.mu.Lock()
	s := p.streams[to]
	p.mu.Unlock()
	if s == nil {
		return ErrGone
	}
	return s.send(letter{text: text(m)})
}

// Call sends a message to somebody who listens at the address: over TCP a connection is opened if
// there is none. There must be few of them. If the connection fails before the message is
// written, lost is called later.
func (p *Port) Call(to Peer, m sip.Message, lost func()) error {
	if to.Transport == "udp" {
		return p.Send(to, m)
	}
	s := p.begin(to, nil)
	if s == nil {
		return ErrGone
	}
	return s.send(letter{text(m), lost})
}

func text(m sip.Message) []byte {
	var b bytes.Buffer
	m.StringWrite(&b)
	return b.Bytes()
}
