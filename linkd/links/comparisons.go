package links

import (
	"context"
	"slices"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/servers"
)

// comparisons give the committed events to the standbys of softswitches, for LinkInfo's counts. One
// watcher serves all, because a server can have hundreds of tenants.
type comparisons struct {
	watch sync.Once

	mu       sync.Mutex
	bySource map[eventSource][]*connection
}

// eventSource names a switch, and the link of one of its separate servers if it has any.
type eventSource struct{ sw, server string }

// compareByID compares a connection's events with the committed ones while it stands by, until stop is called.
func (c *connection) compareByID() (stop func()) {
	m, arrivals := c.link.m, c.conn.Capabilities().Arrivals
	if arrivals == nil {
		return func() {}
	}
	source := eventSource{sw: c.config.Switch}
	if c.link.isServer {
		source.server = c.link.name
		arrivals.Observe(func(f *fsmpb.Fact) { c.byID.Received(servers.Qualify(source.server, f)) })
	} else {
		arrivals.Observe(c.byID.Received)
	}
	all := &m.comparisons
	all.watch.Do(func() {
		all.bySource = make(map[eventSource][]*connection)
		context.AfterFunc(m.run, m.o.Group.WatchFacts(m.compareCommitted))
	})
	all.mu.Lock()
	defer all.mu.Unlock()
	all.bySource[source] = append(all.bySource[source], c)
	return func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		all.bySource[source] = slices.DeleteFunc(all.bySource[source], func(other *connection) bool { return other == c })
	}
}

// compareCommitted takes an applied fact, or nil for a Raft snapshot.
func (m *Manager) compareCommitted(f *fsmpb.Fact) {
	if f.GetEvent() == "" || m.current.Load() == nil {
		return
	}
	active, _ := m.o.Group.View().Link(f.Link)
	m.comparisons.mu.Lock()
	defer m.comparisons.mu.Unlock()
	for _, c := range m.comparisons.bySource[eventSource{active.GetSwitch(), f.Server}] {
		isOwn := active.GetNode() == m.o.NodeID && (c.link.isServer || c.link.name == f.Link)
		if isOwn {
			c.byID.Stop()
		} else {
			c.byID.Committed(f)
		}
	}
}
