package links

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placer/budget"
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
	done chan struct{}
	scoutResult
}

type scoutResult struct {
	works bool
	// connected is true if the route has worked, even if the switch has then refused or been slow.
	connected bool
	// unreachableSince is silence.Scout.UnreachableSince.
	unreachableSince time.Time
	// denied is true if the switch has rejected the login.
	denied   bool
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

// sendScouts tries each route on which the connection could be replaced, until it works or ctx ends. The
// leader retries its failed links as often, because a standby server opens its port only when it takes over.
func (c *connection) sendScouts(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, l := range c.linksToScout() {
		for _, via := range l.ways() {
			all.Go(func() { c.scoutUntilItWorks(ctx, l, via) })
		}
	}
	for ; c.link.m.leads() && !budget.Applies(c.link.config.Load().sw) && ctx.Err() == nil; clock.Sleep(ctx, scoutEvery) {
		for _, l := range c.link.m.linksTo(c.config.Switch) {
			if l != c.link { // if that has just failed, the next selection would wait for its new attempt
				l.retry()
			}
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

// scoutUntilItWorks goes on along the connection's own route for as long as its Watch asks for that. A rejected
// login could lock the account, so it is not repeated, and its result stands.
func (c *connection) scoutUntilItWorks(ctx context.Context, l *link, via string) {
	var s *scout
	for ; ctx.Err() == nil; clock.Sleep(ctx, scoutEvery) {
		r := route{l.config.Load().Address, via}
		if s == nil || !s.denied {
			s = l.awaitScout(ctx, r)
		}
		if ctx.Err() != nil {
			return
		}
		result := silence.Scout{Works: s.works, Connected: s.connected, UnreachableSince: s.unreachableSince, OwnRoute: r == route{c.config.Address, c.via}}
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
		s.scoutResult = l.scout(ctx, r.via)
		close(s.done)
		time.AfterFunc(scoutEvery/2, func() { l.m.scouts.forget(r) })
	}
	select {
	case <-s.done:
	case <-ctx.Done():
	}
	return s
}

// scout opens and closes one connection. A rejected login is a response too.
func (l *link) scout(ctx context.Context, via string) scoutResult {
	c := l.config.Load()
	d, err := l.m.driverOf(c)
	if err != nil {
		return scoutResult{}
	}
	own := l.driverLink(c, via)
	own.Shared, own.Siblings, own.Memory, own.Relay = nil, nil, nil, nil
	own.Logger = hclog.NewNullLogger()
	own.Password = func() (string, error) { return l.m.password(c.Switch) }
	var connected atomic.Bool
	own.Dial = func(ctx context.Context, address string) (conn net.Conn, err error) {
		if via != "" {
			conn, err = l.m.dialThrough(ctx, via, l.name, address)
		} else {
			conn, err = l.m.dial(ctx, address)
		}
		connected.Store(err == nil)
		return conn, err
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	conn, err := d.Open(ctx, own)
	if err != nil && time.Since(began) >= c.settings.ConnectTimeout {
		return timedOutScout(began, connected.Load())
	}
	if err != nil {
		denied := errors.Is(err, driver.ErrDenied)
		return scoutResult{works: denied, connected: connected.Load(), denied: denied}
	}
	defer conn.Close()
	return scoutResult{works: conn.Usable(), connected: true, instance: conn.Capabilities().Silence.State().Instance}
}

// secondSYN is when TCP repeats an unanswered connection request.
const secondSYN = time.Second

func timedOutScout(began time.Time, connected bool) scoutResult {
	if !connected && time.Since(began) >= 2*secondSYN {
		began = began.Add(secondSYN)
	}
	return scoutResult{connected: connected, unreachableSince: began}
}
