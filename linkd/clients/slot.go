package clients

import (
	"fmt"
	"slices"
	"sync/atomic"
)

// slot is a connection's place within its listener's limits. The listener reads it under its own lock, to
// choose a connection to evict.
type slot struct {
	// addr is the peer's address and port, and host is its key for max_per_address. They never change.
	addr, host string
	// evicted is closed when the listener gives the place to another connection.
	evicted chan struct{}
	// idle is the client's identity from its recognition until its session is bound. It is nil otherwise.
	idle atomic.Pointer[string]
}

func (s *slot) evict() { close(s.evicted) }

func (s *slot) markIdle(identity string) { s.idle.Store(&identity) }

func (s *slot) markBusy() { s.idle.Store(nil) }

// established reports whether the client has sent a message and is not rejected. Any goroutine may call it.
func (c *Conn) established() bool { return c.in.started.Load() && !c.access.rejected.Load() }

// room checks the limits for a new connection from a host. At a limit it returns an error, and the connection
// to evict if there is one.
func (l *Listener) room(from string) (old *Conn, full error) {
	var first, firstThere *Conn // the oldest that are not established
	there := 0
	older := func(a, b *Conn) *Conn {
		if a.established() || b != nil && b.in.opened.Before(a.in.opened) {
			return b
		}
		return a
	}
	for c := range l.conns {
		first = older(c, first)
		if c.slot.host == from {
			there++
			firstThere = older(c, firstThere)
		}
	}
	switch {
	case there >= l.o.MaxPerAddress:
		return firstThere, fmt.Errorf("the limit of %d connections from one address is reached (max_per_address)", l.o.MaxPerAddress)
	case len(l.conns) >= l.o.MaxClients:
		if first == nil {
			first = l.idlest()
		}
		return first, fmt.Errorf("the limit of %d connections is reached (max_clients)", l.o.MaxClients)
	}
	return nil, nil
}

// fewIdle is how many connections without a session each client may keep. T-Servers keep some as spares.
const fewIdle = 4

// idlest returns the oldest idle connection of the client that has the most, or nil if it has few. The caller
// holds mu.
func (l *Listener) idlest() *Conn {
	idle := make(map[string][]*Conn)
	most := ""
	for c := range l.conns {
		if who := c.slot.idle.Load(); who != nil {
			idle[*who] = append(idle[*who], c)
			if len(idle[*who]) > len(idle[most]) {
				most = *who
			}
		}
	}
	if len(idle[most]) <= fewIdle {
		return nil
	}
	return slices.MinFunc(idle[most], func(a, b *Conn) int { return a.in.opened.Compare(b.in.opened) })
}
