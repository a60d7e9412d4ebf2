package links

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/servers"
)

// With separate_servers, one link of the switch is the carrier. Its connection is a servers.Conn, which
// stands by, is claimed and drains like any other. The carrier has a link of its own for each server. Those
// only dial and keep their connections, and operators see them in place of the Manager's links.

// serverRetry bounds the pause between two attempts to reach a server. Its calls are not recorded meanwhile.
const serverRetry = time.Second

var errServersChanged = errors.New("the setting separate_servers has changed")

// carrier returns the name of the link that is claimed for all servers. A change needs a new claim, so
// it stays the same until that link is disabled.
func (c *config) carrier() string {
	best := ""
	for _, p := range c.siblings {
		switch {
		case p.Disabled:
		case p.Name == c.sw.Link:
			return p.Name
		case best == "" && c.isBest(p):
			best = p.Name
		}
	}
	return best
}

// isUnused reports whether a link can never be claimed.
func (c *config) isUnused() bool {
	return c.Disabled || c.settings.SeparateServers && c.carrier() != c.Name
}

// serverLinks returns a carrier's link for each server, by name. The map never changes.
func (l *link) serverLinks() map[string]*link {
	if links := l.servers.Load(); links != nil {
		return *links
	}
	return nil
}

// composite returns the connection of a carrier; nil if it has none. The caller holds the lock.
func (l *link) composite() *servers.Conn {
	conn, _ := l.conn.(*servers.Conn)
	return conn
}

// wantsServers reports whether the link is to be opened as a carrier. The caller holds the lock.
func (l *link) wantsServers() bool {
	return l.config.Load().settings.SeparateServers && (l.use == keepOpen || l.use == standBy)
}

// provisionServers gives a carrier a link for each server, and removes them when it needs them no more.
func (l *link) provisionServers(ctx context.Context) {
	c, before := l.config.Load(), l.serverLinks()
	l.mu.Lock()
	conn, info := l.composite(), l.info
	needed := l.wantsServers() || conn != nil && l.use != removed
	l.mu.Unlock()
	var links map[string]*link
	if needed {
		links = make(map[string]*link)
		for _, p := range c.siblings {
			links[p.Name] = l.provisionServer(ctx, before[p.Name], p)
			links[p.Name].followCarrier(conn, info)
		}
	}
	if maps.Equal(links, before) {
		return
	}
	l.servers.Store(&links)
	for name, s := range before {
		if links[name] == nil {
			s.want(removed)
		}
	}
	l.m.wake()
}

// provisionServer configures a server's link, and starts one if s is nil.
func (l *link) provisionServer(ctx context.Context, s *link, stored *fsm.Link) *link {
	if s == nil {
		s = newLink(l.m, stored.Name)
		s.isServer = true
		defer l.m.wg.Go(func() { s.run(ctx) }) // once it has its configuration
	}
	c := l.config.Load()
	s.configure(c.sw, stored, c.siblings)
	if stored.Disabled {
		s.want(keepClosed)
	} else {
		s.want(keepOpen)
	}
	return s
}

// followCarrier gives a server's link the state of its carrier while that reads it. Like any active link, it
// then keeps its connection through a change of settings, unless it is unwanted. composite may be nil.
func (l *link) followCarrier(composite *servers.Conn, carrier LinkInfo) {
	unwanted := l.unwanted()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case composite == nil || !composite.Reads(l.conn):
	case unwanted != nil:
		l.conn.(servers.Connection).End(driver.ErrClosed)
	case carrier.State == Active || carrier.State == Draining:
		l.setLocked(carrier.State, carrier.Epoch)
	}
}

// openServers returns a carrier's connection once any server is connected. It waits a moment for those
// that have not failed, so that the first resync has them all.
func (l *link) openServers(ctx context.Context, c *config) (driver.Conn, error) {
	patience := time.After(c.settings.ConnectTimeout / 2)
	for {
		open, changed := l.serverConns()
		l.mu.Lock()
		wanted := l.wantsServers()
		l.mu.Unlock()
		if !wanted || ctx.Err() != nil {
			return nil, errAborted
		}
		if len(open) > 0 && (patience == nil || !l.awaitsServer(open)) {
			return l.newComposite(c), nil
		}
		select {
		case <-patience:
			patience = nil
		case <-changed:
		case <-l.turn:
		case <-ctx.Done():
		}
	}
}

func (l *link) awaitsServer(open map[string]servers.Connection) bool {
	for name, s := range l.serverLinks() {
		if open[name] == nil && !s.failedNow() && !s.config.Load().Disabled {
			return true
		}
	}
	return false
}

func (l *link) newComposite(c *config) *servers.Conn {
	return servers.New(servers.Options{
		Switch: c.Switch, Limits: c.settings.limits(), Grace: c.settings.ConnectTimeout,
		Logger: l.m.log.With("switch", c.Switch), View: l.m.o.Replica.View, Connections: l.serverConns, Joined: l.m.wake,
		Consult: func(server string) bool {
			if p := l.m.placer.Load(); p != nil {
				return p.consultAbout(server)
			}
			return l.m.leads()
		},
	})
}

// serverConns implements servers.Options.Connections.
func (l *link) serverConns() (map[string]servers.Connection, <-chan struct{}) {
	changed, open := l.m.change(), make(map[string]servers.Connection)
	for name, s := range l.serverLinks() {
		s.mu.Lock()
		if conn, ok := s.conn.(servers.Connection); ok && conn.Err() == nil {
			open[name] = conn
		}
		s.mu.Unlock()
	}
	return open, changed
}

// describeServers completes a carrier's part of a survey. A server that it lacks would need a tunnel.
func (l *link) describeServers(conn *servers.Conn, p *placement.Path) {
	p.Servers = conn.Continued()
	for name, s := range l.serverLinks() {
		s.mu.Lock()
		direct := s.conn != nil && s.info.Via == ""
		s.mu.Unlock()
		if !direct && fsm.ServerNamed(l.config.Load().sw, name).GetReachable() {
			p.Tunnelled = true
		}
	}
}

// shown returns the link that operators know by this one's name: that of its server, if it has one.
func (l *link) shown() *link {
	c := l.config.Load()
	if !c.settings.SeparateServers {
		return l
	}
	for _, name := range []string{c.sw.Link, c.carrier()} {
		if carrier := l.m.link(name); carrier != nil && carrier.serverLinks() != nil {
			return cmp.Or(carrier.serverLinks()[l.name], l)
		}
	}
	return l
}
