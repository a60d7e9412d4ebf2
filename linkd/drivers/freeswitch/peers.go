package freeswitch

import (
	"context"
	"slices"
	"sync"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// peers are a node's connections to the separate servers of one switch.
type peers struct {
	mu    sync.Mutex
	conns []*Conn
}

// peersKey is their key in driver.Link.Shared.
type peersKey struct{ sw string }

func peersOf(l *driver.Link, t *tenant) *peers {
	if !t.state.IsSeparateServer() || l.Shared == nil {
		return new(peers)
	}
	stored, _ := l.Shared.LoadOrStore(peersKey{l.Switch}, new(peers))
	return stored.(*peers)
}

// add keeps a connection until it ends.
func (p *peers) add(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = append(p.conns, c)
	context.AfterFunc(c.Context(), func() { p.remove(c) })
}

func (p *peers) remove(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = slices.DeleteFunc(p.conns, func(x *Conn) bool { return x == c })
}

// others returns the open connections except c.
func (p *peers) others(c *Conn) []*Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.conns), func(x *Conn) bool { return x == c || x.Err() != nil })
}
