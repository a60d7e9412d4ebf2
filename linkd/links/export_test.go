package links

import (
	"context"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

const (
	BusyPatience          = busyPatience
	DeadAssociationLife   = deadAssociationLife
	DeniedWait            = deniedWait
	FarBehind             = farBehind
	FirstRetest           = firstRetest
	FollowCheck           = followCheck
	LeastPortion          = leastPortion
	LinkedSiteGrace       = linkedSiteGrace
	LinkedSitesEvery      = linkedSitesEvery
	StallTimeout          = stallTimeout
	SurveysToCloseStandby = surveysToCloseStandby
)

var (
	ErrNotReached = errNotReached
	SettingsOf    = settingsOf
)

// StandbyOf returns the parts of a link's hot standby. stop ends its goroutine, but not its monitors.
func (m *Manager) StandbyOf(link string) (conn driver.Conn, sink driver.Sink, stop func()) {
	c := m.connection(link)
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.standby
	return c.conn, h.sink, func() {
		h.cancel()
		h.running.Wait()
	}
}

// SinkOf returns the sink of an active link.
func (m *Manager) SinkOf(link string) driver.Sink { return m.connection(link).claimedTenure().sink }

// PhaseOf returns a link's connection and its phase, or nil.
func (m *Manager) PhaseOf(link string) (phase.Phase, driver.Conn) {
	c := m.connection(link)
	if c == nil {
		return "", nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.phase, c.conn
}

func (m *Manager) HealthOf(link string) health.Status { return m.link(link).status(health.WithBacklog) }

// IdleSink returns the sink and proof of a further connection of a link, on which nothing happens. The
// sink buffers limit events, and discards them once ctx ends.
func (m *Manager) IdleSink(ctx context.Context, link string, limit int) (*factsink.Sink, standbyproof.Continuity) {
	l, settings := m.link(link), Settings{HandoverEvents: limit}
	c := newConnection(l, idleConn{}, &config{Link: l.config.Load().Link, settings: settings}, "", nil)
	return c.newSink(ctx, settings), c.proof
}

type idleConn struct{ driver.Conn }

func (idleConn) Capabilities() driver.Capabilities { return driver.Capabilities{} }
func (idleConn) WithEventLock(f func())            { f() }
func (idleConn) End(error)                         {}
func (idleConn) SetProgress(func() uint64)         {}
func (idleConn) Redelivers() bool                  { return false }
func (idleConn) RequestStatus(func())              {}
