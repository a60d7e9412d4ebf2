package links

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/servers"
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

// composite returns the driver's connection if it is a carrier's, and otherwise nil.
func (c *connection) composite() *servers.Conn {
	conn, _ := c.conn.(*servers.Conn)
	return conn
}

// wantsServers reports whether the link is to be opened as a carrier.
func (l *link) wantsServers() bool {
	wanted := l.dialler.wanted()
	return l.config.Load().settings.SeparateServers && (wanted == keepOpen || wanted == standBy)
}

// provisionServers gives a carrier a link for each server, and removes them when it needs them no more.
func (l *link) provisionServers(ctx context.Context) {
	c, before := l.config.Load(), l.serverLinks()
	carrier := l.current.Load()
	carries := carrier != nil && carrier.composite() != nil
	needed := l.wantsServers() || carries && l.dialler.wanted() != removed
	var links map[string]*link
	if needed {
		links = make(map[string]*link)
		for _, p := range c.siblings {
			links[p.Name] = l.provisionServer(ctx, before[p.Name], p)
			if server := links[p.Name].current.Load(); server != nil && carries {
				server.followCarrier(carrier)
			}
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

// followCarrier gives a server's connection the duty of its carrier while that reads it. Like any active
// link, it then outlasts a change of settings, unless it is unwanted.
func (c *connection) followCarrier(carrier *connection) {
	switch duty := carrier.duty.Load(); {
	case !carrier.composite().Reads(c.conn):
	case c.health.Status(health.Brief).Unwanted != nil:
		c.conn.End(driver.ErrClosed)
	case duty.state != StandingBy:
		c.health.SetRole(health.Selected)
		c.setDuty(duty.state, duty.epoch)
	}
}

// openServers returns a carrier's connection once any server is connected. It waits a moment for those
// that have not failed, so that the first resync has them all.
func (l *link) openServers(ctx context.Context, c *config) (*connection, error) {
	patience := time.After(c.settings.ConnectTimeout / 2)
	for {
		open, changed := l.serverConns()
		if !l.wantsServers() || ctx.Err() != nil {
			return nil, errAborted
		}
		if len(open) > 0 && (patience == nil || !l.awaitsServer(open)) {
			return newConnection(l, l.newComposite(c), c, "", nil), nil
		}
		select {
		case <-patience:
			patience = nil
		case <-changed:
		case <-l.wake:
		case <-ctx.Done():
		}
	}
}

func (l *link) awaitsServer(open map[string]servers.Connection) bool {
	for name, s := range l.serverLinks() {
		if open[name] == nil && !s.dialler.isFailing() && !s.config.Load().Disabled {
			return true
		}
	}
	return false
}

func (l *link) newComposite(c *config) *servers.Conn {
	return servers.New(servers.Options{
		Switch: c.Switch, Limits: c.settings.limits(), Grace: c.settings.ConnectTimeout,
		Logger: l.m.log.With("switch", c.Switch), View: l.m.o.Group.View, Connections: l.serverConns, Joined: l.m.wake,
		Consult: func(server string) bool {
			moved := l.m.placer.ConsultAbout(server)
			return !moved && l.m.leads()
		},
	})
}

// serverConns implements servers.Options.Connections.
func (l *link) serverConns() (map[string]servers.Connection, <-chan struct{}) {
	changed, open := l.m.change(), make(map[string]servers.Connection)
	for name, s := range l.serverLinks() {
		c := s.current.Load()
		if c == nil || c.conn.Err() != nil {
			continue
		}
		if server := c.conn.Capabilities().Server; server != nil {
			open[name] = server
		}
	}
	return open, changed
}

// describeServers completes a carrier's part of a survey. A server that it lacks would need a tunnel.
func (c *connection) describeServers(p *placement.Path) {
	l, conn := c.link, c.composite()
	if conn == nil {
		return
	}
	p.Servers = conn.Continued()
	p.ServersHeard = make(map[string]time.Duration)
	for name, s := range l.serverLinks() {
		server := s.current.Load()
		if server != nil && !server.silence.IsSilent() {
			p.ServersHeard[name] = min(time.Since(server.silence.State().Heard), placement.Never)
		}
		direct := server != nil && server.via == ""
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
