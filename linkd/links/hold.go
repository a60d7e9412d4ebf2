package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/health/fitness"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// This file decides how long a link keeps a connection that no tenure has.

// hold keeps a new connection until it ends. It returns nil unless the end is a failure of the link.
func (l *link) hold(ctx context.Context, c *connection) error {
	l.connected(c)
	defer l.disconnect(c)
	if c.silence != nil {
		l.m.wg.Go(func() { c.followSilences(ctx) })
	}
	stopComparing := c.compareByID()
	defer stopComparing()
	ownPath := c.awaitOwnPath(ctx)
	var reopen <-chan time.Time // runs while the connection is outdated
	for {
		statusChanged := c.conn.StatusChanged()
		var leadership <-chan struct{}
		if c.via != "" {
			leadership = l.m.change()
		}
		if c.superfluous() { // before Refresh, or the leader would take it for a spare and open it again
			return nil
		}
		if s := l.config.Load().settings; s.Standby == Hot && c.wantsHotStandby() {
			c.startHotStandby(ctx, s)
		}
		if c.health.Refresh() {
			l.m.wake()
		}
		switch {
		case !c.outdated():
			reopen = nil
		case reopen == nil:
			reopen = time.After(c.reopenDelay())
		}
		select {
		case <-reopen:
			if c.outdated() {
				return nil
			}
			reopen = nil
		case <-ownPath:
			if c.mayLeaveTunnel() {
				l.m.log.Info("switch reachable again: reopening a spare link without its tunnel", "link", l.name)
				return nil
			}
		case <-c.conn.Done():
			return c.failure()
		case <-statusChanged:
		case <-leadership:
		case <-l.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// connected makes a connection the link's. It cannot be selected before hold has refreshed its health.
func (l *link) connected(c *connection) {
	l.current.Store(c)
	l.dialler.connected()
	retried := c.health.Status(health.Brief).RefusedWork
	if retried || l.needsExam() {
		c.health.Examiner.RequireExam()
	}
	l.m.wg.Go(c.examine)
	l.m.wake()
	log := l.m.log.Info
	if retried {
		log = l.m.log.Debug
	}
	if c.composite() == nil {
		log("link associated", "link", l.name, "status", c.conn.Status())
	}
}

func (l *link) disconnect(c *connection) {
	c.conn.Close()
	l.current.Store(nil)
	c.release()
	l.m.wake()
}

// wantsHotStandby reports whether the connection is to start monitors now, if its link has hot standby.
func (c *connection) wantsHotStandby() bool {
	switch {
	case c.link.dialler.wanted() != standBy, !c.proof.Traits().OwnMonitors:
		return false
	case c.link.m.current.Load() == nil: // it would compare old entries of the Raft log with present events
		return false
	}
	// An exam needs a few requests, and a standby one for each device.
	return c.health.Examiner.Condition() != fitness.Presumed
}

// superfluous reports whether the connection is to be closed now.
func (c *connection) superfluous() bool {
	wanted := c.link.dialler.wanted()
	switch {
	case wanted == removed:
		return true
	case !c.health.Role().StandsBy():
		return false
	case c.via != "" && !c.link.m.leads(): // a follower's standby needs a path of its own
		return true
	}
	return wanted == keepClosed || c.wrongPath() != nil
}

// outdated reports whether the connection is a standby that must be reopened with new settings.
func (c *connection) outdated() bool {
	l := c.link
	// A target stays one until it is selected, so this order leaves no moment in between.
	return !l.m.isTarget(l) && c.health.Role().StandsBy() && (!l.config.Load().sameConnection(c.config) || c.modeChanged())
}

// reopenDelay is how long an outdated standby stays open. The followers take turns, so that one of them
// always covers a failover.
func (c *connection) reopenDelay() (delay time.Duration) {
	m := c.link.m
	if m.leads() || !c.health.Status(health.Brief).Mature() {
		return 0
	}
	v := m.o.Group.View()
	sw, _ := v.Switch(c.config.Switch)
	claimed, _ := v.Link(sw.GetLink())
	for n := range v.CoreNodes() {
		if n.Id == m.o.NodeID {
			break
		}
		if n.Id != claimed.GetNode() {
			delay += 2 * standbyproof.Trusted
		}
	}
	return delay
}
