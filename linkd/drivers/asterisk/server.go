package asterisk

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/ami"
)

// Every connection receives the events of all tenants, so a node's links with the same address, path and
// login share one. It parses and traces each message once. Each link has its own inbox and model.

type serverKey struct {
	address, via string
	login        [sha256.Size]byte // of the user, the password and the TLS settings
	duplicate    int               // links of one switch back each other up, and never share
}

func serverKeyOf(l *driver.Link, own *Settings, o ami.Options) serverKey {
	login := fmt.Appendf(nil, "%q %q", o.User, o.Secret)
	if o.TLS != nil {
		usesFiles := setting.Of[struct {
			On      bool `option:"csta_tls"`
			Applied bool `option:"tls_applied"`
		}](l.Options)
		names := []string{o.TLS.ServerName, own.CA, l.Files["tls_ca"], l.Files["tls_cert"], l.Files["tls_key"]}
		login = fmt.Appendf(login, "%q %v", names, usesFiles)
	}
	key := serverKey{address: l.Address, via: l.Via, login: sha256.Sum256(login)}
	for _, address := range l.Addresses[:l.Own] {
		if address == l.Address {
			key.duplicate++
		}
	}
	return key
}

// server is a shared connection. It is closed with its last link.
type server struct {
	retire  func()        // makes later links open a new connection
	reached atomic.Bool   // the dial has succeeded
	opened  chan struct{} // closed once client or failure is set
	socket  net.Conn
	client  *ami.Client
	failure error
	cause   atomic.Pointer[error] // of the connection's end
	reader  sync.WaitGroup
	stream  stream
	lister  lister

	throttled moment // the reader has waited for a full inbox
	listed    moment // data has arrived during a reading of the lists

	mu      sync.Mutex // orders the changes of tenants
	closed  bool
	tenants atomic.Pointer[audience]
}

// audience has the links of a server at one time.
type audience struct {
	links     []*Conn
	variables map[string]bool // that are attached data for any of them
	trace     *trace.Source
}

// errAbandoned is the failure of a connection whose first link was stopped while it connected.
var errAbandoned = errors.New("the attempt to connect was cancelled")

// join gives a link the connection to its server. The first link opens it, and the others share the result.
func (c *Conn) join(ctx context.Context, o ami.Options) error {
	servers, key := cmp.Or(c.o.Shared, new(sync.Map)), serverKeyOf(c.o, c.own, o)
	for {
		fresh := &server{opened: make(chan struct{}), lister: newLister()}
		fresh.retire = func() { servers.CompareAndDelete(key, fresh) }
		fresh.setLinks([]*Conn{c})
		stored, exists := servers.LoadOrStore(key, fresh)
		c.server = stored.(*server)
		if !exists {
			return fresh.open(ctx, c.o, o)
		}
		added := c.server.add(c)
		if !added {
			continue
		}
		err := c.server.await(ctx)
		if c.server.reached.Load() && c.o.Reached != nil {
			c.o.Reached()
		}
		if err != errAbandoned {
			return err
		}
	}
}

func (s *server) await(ctx context.Context) error {
	select {
	case <-s.opened:
		return s.failure
	case <-ctx.Done():
		return fmt.Errorf("wait for the shared connection to Asterisk: %w", context.Cause(ctx))
	}
}

func (s *server) open(ctx context.Context, l *driver.Link, o ami.Options) error {
	defer close(s.opened)
	err := s.login(ctx, l, o)
	if err == nil {
		s.reader.Go(s.read)
		return nil
	}
	s.retire()
	s.failure = err
	if ctx.Err() == context.Canceled {
		s.failure = errAbandoned
	}
	return err
}

func (s *server) login(ctx context.Context, l *driver.Link, o ami.Options) error {
	nc, err := l.Dial(ctx, l.Address)
	if err != nil {
		return err
	}
	s.reached.Store(true)
	s.socket = nc
	o.Trace = s.trace
	s.client, err = ami.Open(ctx, flushingConn{nc, s}, o)
	if err == nil {
		return nil
	}
	_ = nc.Close()
	if errors.Is(err, ami.ErrDenied) {
		return fmt.Errorf("%w of user %s (Authentication failed)", driver.ErrDenied, o.User)
	}
	return fmt.Errorf("link %s: %w", l.Name, err)
}

// flushingConn delivers the parsed messages before it waits for more, so links are woken once for a burst.
type flushingConn struct {
	net.Conn
	server *server
}

func (c flushingConn) Read(b []byte) (int, error) {
	c.server.flush()
	n, err := c.Conn.Read(b)
	if c.server.lister.isReading() {
		c.server.listed.note()
	}
	return n, err
}

func (s *server) trace(sent bool, text []byte) {
	if source := s.tenants.Load().trace; sent {
		source.Said(text)
	} else {
		source.Heard(time.Now(), text)
	}
}

// read delivers the connection's messages, and ends each link after the last one.
func (s *server) read() {
	err := s.client.Run(s.receiveEvent, s.skip)
	s.mu.Lock()
	s.closed = true
	s.retire()
	s.mu.Unlock()
	s.cause.CompareAndSwap(nil, new(fmt.Errorf("%w: %w", ami.ErrClosed, err)))
	s.receive(nil, func(c *Conn) { c.End(*s.cause.Load()) })
	s.flush()
}

// skip takes a message that is too long. If it could have changed a call or an agent, all devices have a gap.
func (s *server) skip(err error) {
	long, ok := errors.AsType[*ami.TooLongError](err)
	matters := ok && canChangeState(long.Part)
	s.receive(nil, func(c *Conn) {
		c.countAnomaly("long")
		c.log.Warn("skipped an unreadable message from Asterisk", "error", err)
		if matters {
			c.Emit(driver.GapFact("", "Asterisk sent an event that is too long"))
			c.Look(func(error) {}) // a standby has no resync that would correct its model
		}
	})
}

// canChangeState is false for the dialplan's steps and own variables, which can hold whole documents.
func canChangeState(m *ami.Message) bool {
	if m.Event() == "VarSet" {
		return isInterpreted(strings.TrimLeft(m.Get("Variable"), "_"))
	}
	return m.Event() != "Newexten" && handlers[m.Event()] != nil
}

// add delivers the messages to one more link, and reports false if the connection is closed.
func (s *server) add(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.setLinks(append(slices.Clip(s.tenants.Load().links), c))
	}
	return !s.closed
}

func (s *server) remove(c *Conn) {
	s.mu.Lock()
	links := slices.DeleteFunc(slices.Clone(s.tenants.Load().links), func(x *Conn) bool { return x == c })
	s.setLinks(links)
	if len(links) == 0 {
		s.closed = true
		s.retire()
	}
	s.mu.Unlock()
	if len(links) == 0 && s.client != nil {
		s.disconnect(driver.ErrClosed)
		s.reader.Wait()
	}
}

// disconnect ends the connection for all links.
func (s *server) disconnect(cause error) {
	s.cause.CompareAndSwap(nil, &cause)
	_ = s.client.Close()
}

func (s *server) setLinks(links []*Conn) {
	t := &audience{links: links, variables: make(map[string]bool)}
	var sources []*trace.Source
	for _, c := range links {
		sources = append(sources, c.o.Trace)
		for _, name := range c.names.Variables {
			t.variables[name] = true
		}
	}
	t.trace = trace.Shared(sources)
	s.tenants.Store(t)
}
