package links

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/budget"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// A scout is a new connection that only shows whether the switch works, while no open one does. It is
// closed at once.

// scoutEvery is the least time between two scouts on a route, and how long a result counts.
const scoutEvery = time.Second

// route is a way to a switch. via is the node that tunnels; empty: none does.
type route struct{ address, via string }

// scouts has the last scout of each route, which a server's tenants share.
type scouts struct {
	mu   sync.Mutex
	last map[route]*scout
}

// scout has its result once done is closed.
type scout struct {
	done     chan struct{}
	works    bool
	instance silence.Instance
}

// join returns a route's scout. The caller must run a new one, and then forget it.
func (s *scouts) join(r route) (x *scout, isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.last[r]; x != nil {
		return x, false
	}
	s.last[r] = &scout{done: make(chan struct{})}
	return s.last[r], true
}

func (s *scouts) forget(r route) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.last, r)
}

// sendScouts tries each route on which the connection could be replaced, until it works or ctx ends.
func (c *connection) sendScouts(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, l := range c.linksToScout() {
		for _, via := range l.ways() {
			all.Go(func() { c.scoutUntilItWorks(ctx, l, via) })
		}
	}
}

// linksToScout leaves out the other links that are being opened anyway. Surveys report those.
func (c *connection) linksToScout() (links []*link) {
	own := c.link
	switch {
	case budget.Applies(own.config.Load().sw):
		return nil
	case own.isServer, !own.m.leads():
		return []*link{own}
	}
	if exclusive := own.cold() && c.proof.Traits().OwnMonitors; !exclusive {
		links = append(links, own)
	}
	for _, l := range own.m.linksTo(c.config.Switch) {
		if l != own && !l.config.Load().Disabled && l.dialler.wanted() == keepClosed {
			links = append(links, l)
		}
	}
	return links
}

// ways lists each via with which open could succeed.
func (l *link) ways() []string {
	c := l.config.Load()
	if l.mayTunnel(c) {
		return append([]string{""}, l.m.placer.TunnelNodes(c.Switch)...)
	}
	return []string{l.m.requiredTunnel(c.sw)}
}

// scoutUntilItWorks goes on along the connection's own route for as long as its Watch asks for that.
func (c *connection) scoutUntilItWorks(ctx context.Context, l *link, via string) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, scoutEvery) {
		r := route{l.config.Load().Address, via}
		s := l.awaitScout(ctx, r)
		if ctx.Err() != nil {
			return
		}
		result := silence.Scout{Works: s.works, OwnRoute: r == route{c.config.Address, c.via}}
		if r.address == c.config.Address {
			result.Instance = s.instance
		}
		again := c.silence.Scouted(result)
		if !again {
			return
		}
	}
}

// awaitScout runs or joins a route's scout. Its result is valid unless ctx has ended.
func (l *link) awaitScout(ctx context.Context, r route) *scout {
	s, isNew := l.m.scouts.join(r)
	if isNew {
		s.works, s.instance = l.scout(ctx, r.via)
		close(s.done)
		time.AfterFunc(scoutEvery/2, func() { l.m.scouts.forget(r) })
	}
	select {
	case <-s.done:
	case <-ctx.Done():
	}
	return s
}

// scout opens and closes one connection. A rejected login is a response too, and must not be repeated.
func (l *link) scout(ctx context.Context, via string) (works bool, instance silence.Instance) {
	c := l.config.Load()
	d, err := l.m.driverOf(c)
	if err != nil {
		return false, instance
	}
	own := l.driverLink(c, via)
	own.Shared, own.Siblings, own.Memory, own.Relay = nil, nil, nil, nil
	own.Logger = hclog.NewNullLogger()
	own.Password = func() (string, error) { return l.m.password(c.Switch) }
	own.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if via != "" {
			return l.m.dialThrough(ctx, via, l.name, address)
		}
		return l.m.dial(ctx, address)
	}
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	conn, err := d.Open(ctx, own)
	if err != nil {
		return errors.Is(err, driver.ErrDenied), instance
	}
	defer conn.Close()
	return conn.Usable(), contract.ConnOf(conn).Abilities().Silence.State().Instance
}
