package links

import (
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/placement"
)

// Asterisk's heartbeat is no event, and it logs each fence. So the active link tests its events only when a
// standby is ahead of the Raft log.

const (
	// aheadAfter is the age from which a standby's event should have been committed.
	aheadAfter = time.Second
	// aheadCheck is the least time between two looks at a standby's backlog, and aheadGap between two reports.
	aheadCheck, aheadGap = 250 * time.Millisecond, 2 * time.Second
)

// aheadReports limits a standby's reports to one for each backlog and epoch.
type aheadReports struct {
	mu        sync.Mutex
	notBefore time.Time
	oldest    time.Time
	epoch     uint64
}

// reportIfAhead has the active link test its events, if this connection stands by and has some that are overdue.
func (c *connection) reportIfAhead() {
	m, abilities, r := c.link.m, c.conn.Capabilities(), &c.ahead
	if abilities.TestEvents == nil || c.link.isServer || !c.health.Role().StandsBy() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v, now := m.o.Group.View(), time.Now()
	if now.Before(r.notBefore) || v.Level() < fsm.LevelStoppedLinks {
		return
	}
	r.notBefore = now.Add(aheadCheck)
	active, oldest := m.servingLink(v, c.config.Switch), abilities.Buffer.Uncommitted()
	switch {
	case active == nil, oldest.IsZero(), now.Sub(oldest) < aheadAfter:
	case oldest.Equal(r.oldest) && active.Epoch == r.epoch:
	case c.proof.Continues(v): // otherwise it may be another server
		r.notBefore, r.oldest, r.epoch = now.Add(aheadGap), oldest, active.Epoch
		m.wg.Go(func() { m.sendFinding(m.run, placement.Finding{Switch: c.config.Switch, Ahead: true}) })
	}
}
