package trace

import (
	"net"
	"sync/atomic"
	"time"
)

// Source is one connection. A nil Source keeps nothing.
type Source struct {
	ring     *Ring
	Protocol *Protocol
	Switch   string
	Link     string // empty: it is a client's
	Peer     string // a client's address and port
	name     atomic.Pointer[string]
	driven   atomic.Bool
	monitors atomic.Pointer[func(device string) (string, bool)]

	shared *sharing // nil: one link or client has the connection

	// The ring's.
	current *Source // with the present members
	segment uint64  // in which it has the number
	number  uint16
}

// Link is a connection to a switch. Without a protocol to read it by, nothing is kept of it.
func (r *Ring) Link(p *Protocol, sw, link string) *Source {
	if r == nil || p == nil {
		return nil
	}
	return &Source{ring: r, Protocol: p, Switch: sw, Link: link}
}

// Client is a connection from an address, of a client who is still to be known.
func (r *Ring) Client(p *Protocol, sw, peer string) *Source {
	if r == nil || p == nil {
		return nil
	}
	return &Source{ring: r, Protocol: p, Switch: sw, Peer: peer}
}

// Heard keeps a message that came at a time, which is in parts.
func (s *Source) Heard(at time.Time, parts ...[]byte) {
	if s != nil {
		s.ring.add(s, at, s.flags(), parts...)
	}
}

// Said keeps what this node writes now: one message or several.
func (s *Source) Said(parts ...[]byte) {
	if s != nil {
		s.ring.add(s, time.Now(), s.flags()|said, parts...)
	}
}

func (s *Source) flags() byte {
	if s.driven.Load() {
		return driven
	}
	return 0
}

// Drive says whether the switch is driven through this link from now on.
func (s *Source) Drive(is bool) {
	if s != nil {
		s.driven.Store(is)
	}
}

// Name says who the client is.
func (s *Source) Name(client string) {
	if s != nil {
		s.name.Store(&client)
	}
}

// Client is the client's name; empty: it is a link.
func (s *Source) Client() string {
	if name := s.name.Load(); name != nil {
		return *name
	}
	return ""
}

// Is tells whether a client is meant by its name or its address.
func (s *Source) Is(client string) bool {
	host, _, _ := net.SplitHostPort(s.Peer)
	return s.Link == "" && (client == s.Client() || client == s.Peer || client == host)
}

// Monitors says how to find the name of a device's monitor on this connection.
func (s *Source) Monitors(name func(device string) (string, bool)) {
	if s != nil {
		s.monitors.Store(&name)
	}
}

// Monitor is the name of a device's monitor on this connection; empty: there is none, or
// nobody knows.
func (s *Source) Monitor(device string) string {
	if find := s.monitors.Load(); find != nil {
		name, _ := (*find)(device)
		return name
	}
	return ""
}
