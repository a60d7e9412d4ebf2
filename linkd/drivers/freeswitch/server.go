package freeswitch

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/holdline/holdline/transport/esl"
)

// Every connection receives the events of all tenants, and each is a risk to the server if its node
// freezes. So a node's links with the same address, path and login share one.

type serverKey struct {
	address, via string
	login        [sha256.Size]byte // of the password and the TLS settings
}

// slot holds the connection for a serverKey.
type slot struct {
	turn   chan struct{} // held while a link joins
	server *server
}

// server is a shared connection.
type server struct {
	socket  net.Conn
	client  *esl.Client
	reading chan struct{} // held while lists are read

	mu      sync.Mutex
	links   []*Conn     // never changed in place
	closed  bool        // to further links
	headers esl.Headers // never changed in place
	names   []string    // of headers
	next    *reading
}

// join gives a link the open connection to its server, or opens one. ctx bounds the dial and the login.
func (c *Conn) join(ctx, setup context.Context, password string) error {
	secure, err := c.o.TLS(false, "") // for a proxy in front of the server
	if err != nil {
		return err
	}
	login := password
	if secure != nil {
		host, _, _ := net.SplitHostPort(c.o.Address) // the setting's form has one
		secure.ServerName = cmp.Or(secure.ServerName, host)
		login = fmt.Sprintln(password, secure.ServerName, c.o.Files)
	}
	s := &slot{turn: make(chan struct{}, 1)}
	if c.o.Shared != nil {
		stored, _ := c.o.Shared.LoadOrStore(serverKey{c.o.Address, c.o.Via, sha256.Sum256([]byte(login))}, s)
		s = stored.(*slot)
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-setup.Done():
		return context.Cause(setup)
	}
	if s.server != nil && s.server.add(c) {
		return nil
	}
	nc, err := c.o.Dial(ctx, c.o.Address)
	if err != nil {
		return err
	}
	if secure != nil {
		nc = tls.Client(nc, secure)
	}
	opened := &server{socket: nc, reading: make(chan struct{}, 1), names: slices.Clip(headers), headers: esl.NewHeaders(headers...)}
	opened.client, err = esl.Open(ctx, nc, esl.Options{
		Password: password, WriteTimeout: c.o.WriteTimeout, Setup: setup, Interests: interests, Headers: opened.wanted, Event: opened.deliver,
		Heartbeats: opened,
	})
	if err != nil {
		return err
	}
	if s.server = opened; !opened.add(c) {
		return opened.client.Err()
	}
	return nil
}

// add reports whether the connection is still open, and then delivers its events to a link.
func (s *server) add(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.client.Err() != nil {
		return false
	}
	for _, name := range c.own.Variables.Items() {
		if s.headers[variable+name] == "" {
			s.names = append(s.names, variable+name)
			s.headers = esl.NewHeaders(s.names...)
		}
	}
	c.server, s.links = s, append(slices.Clip(s.links), c)
	return true
}

// remove closes the connection with its last link.
func (s *server) remove(c *Conn) {
	s.mu.Lock()
	s.links = slices.DeleteFunc(slices.Clone(s.links), func(x *Conn) bool { return x == c })
	last := len(s.links) == 0
	s.closed = s.closed || last
	s.mu.Unlock()
	if last {
		s.client.Close()
	}
}

func (s *server) wanted() esl.Headers {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.headers
}

// retire makes later links open a new connection.
func (s *server) retire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
}

func (s *server) tenants() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.links
}

func (s *server) deliver(e esl.Event) {
	for _, c := range s.tenants() {
		c.post(func() { c.event(e) })
	}
}

// lists are the server's lists, of all tenants. Links only read them.
type lists struct {
	dumps         []esl.Event
	rooms         map[string]string // by channel
	registrations []esl.Registration
	esl.CallCenter

	calls map[string]string // the link's own: the call of each channel that it or the checkpoint has
}

// reading is one pass over the lists, for all links that requested it before it began.
type reading struct {
	whole      bool // with channels
	candidates []string
	done       chan struct{}
	lists      lists
	err        error
}

// read returns lists that are read from now on.
func (s *server) read(ctx context.Context, whole bool, candidates []string) (lists, error) {
	s.mu.Lock()
	if s.next == nil {
		s.next = &reading{done: make(chan struct{})}
	}
	r := s.next
	r.whole, r.candidates = r.whole || whole, append(r.candidates, candidates...)
	s.mu.Unlock()
	select {
	case <-r.done:
	case <-ctx.Done():
		return lists{}, context.Cause(ctx)
	case s.reading <- struct{}{}:
		s.mu.Lock()
		waits := s.next == r
		if waits {
			s.next = nil
		}
		s.mu.Unlock()
		if waits {
			r.lists, r.err = s.readLists(context.WithoutCancel(ctx), r) // other links need them too
			close(r.done)
		}
		<-s.reading
	}
	return r.lists, r.err
}

func (s *server) readLists(ctx context.Context, r *reading) (l lists, err error) {
	if l.CallCenter, err = s.client.CallCenter(ctx); err != nil {
		return l, err
	}
	if l.registrations, err = s.client.Registrations(ctx); err != nil || !r.whole {
		return l, err
	}
	if l.rooms, err = s.client.Rooms(ctx); err != nil {
		return l, err
	}
	l.dumps, err = s.client.Channels(ctx, s.wanted(), slices.AppendSeq(r.candidates, maps.Keys(l.rooms)))
	if err != nil {
		return l, err
	}
	peers, err := s.client.Dumps(ctx, s.wanted(), unlistedPeers(l.dumps))
	l.dumps = append(l.dumps, peers...)
	return l, err
}

// unlistedPeers returns the channels that some dumps name as their far ends, and that have no dump. They may have
// ended, or be younger than the channel list.
func unlistedPeers(dumps []esl.Event) (ids []string) {
	listed := map[string]bool{"": true}
	for _, e := range dumps {
		listed[e[channelID]] = true
	}
	for _, e := range dumps {
		if peer := e[variable+"bridge_uuid"]; !listed[peer] {
			ids = append(ids, peer)
		}
	}
	return ids
}
