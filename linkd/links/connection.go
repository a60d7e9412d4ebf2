package links

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/servers"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// connection is one association with a switch, from its start to its close. It owns the driver's
// connection, the proof, the sink and the health. Either a hot standby or a tenure may be using it.
type connection struct {
	link   *link
	conn   driver.Conn
	proof  standbyproof.Continuity
	health *health.Health
	// silence is nil for a driver with a rule of its own.
	silence *silence.Watch
	// byID is used only on a softswitch: see comparisons.go.
	byID evidence.ByID
	// ahead is used only on Asterisk: see ahead.go.
	ahead aheadReports
	// config is the configuration with which it was opened.
	config *config
	// via is the node that tunnels it; empty: none does.
	via   string
	trace *trace.Source

	// duty is never nil. Drivers read it during their turn, so it needs no lock.
	duty atomic.Pointer[duty]
	// fault is why this node has closed it, if that counts as a failure of the link.
	fault atomic.Pointer[error]
	// surrendered closes it for a trial's budget.
	surrendered sync.Once

	// mu makes each change of the connection's user atomic. Only this file takes it.
	mu sync.Mutex
	// At most one of tenure and standby is set. phase is the tenure's, or else phase.Standby.
	tenure  *tenure
	standby *hotStandby
	phase   phase.Phase
}

// duty is what operators see of an open connection.
type duty struct {
	state State // StandingBy, Active or Draining
	since time.Time
	epoch uint64 // 0 while it stands by
}

func newConnection(l *link, opened driver.Conn, cfg *config, via string, source *trace.Source) *connection {
	c := &connection{link: l, conn: opened, config: cfg, via: via, trace: source, phase: phase.Standby}
	c.silence = c.conn.Capabilities().Silence
	c.byID.Record = &l.evidence
	c.duty.Store(&duty{state: StandingBy, since: time.Now()})
	c.proof = standbyproof.New(standbyproof.Link{
		Name: l.name, Switch: cfg.Switch, Conn: c.conn, Limit: cfg.settings.HandoverEvents, MonitorLag: cfg.settings.MonitorLag,
		Record: &l.evidence, Node: proofNode{l, c}, Reporter: proofNode{l, c},
	})
	c.health = health.New(health.Options{Switch: cfg.Switch, Conn: c.conn, Proof: c.proof, History: &l.history, Owner: healthOwner{c}})
	return c
}

func (c *connection) setDuty(state State, epoch uint64) {
	if was := c.duty.Load(); was.state != state || was.epoch != epoch {
		c.duty.Store(&duty{state, time.Now(), epoch})
		c.trace.Drive(true)
		c.link.m.wake()
	}
}

// newSink returns a sink for the connection's next epoch.
func (c *connection) newSink(ctx context.Context, s Settings) *factsink.Sink {
	m, name := c.link.m, c.link.name
	sink := factsink.New(ctx, factsink.Options{
		Link: name, Limit: s.HandoverEvents, Proof: c.proof, Examiner: c.health.Examiner, LastSilence: c.silence.LastSilence,
		Log: m.o.Group, Replica: m.o.Group, SteadyMS: m.o.Group.SteadyMS, Tasks: &m.wg, Logger: m.log,
		Proposed: func() { m.metrics.facts.WithLabelValues(name).Inc() },
	})
	c.health.Probes.Watch(sink)
	return sink
}

// listen delivers the connection's facts to a sink, unless it has a user.
func (c *connection) listen(sink driver.Sink) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tenure == nil && c.standby == nil {
		c.conn.SetSink(sink)
	}
}

// startHotStandby starts one, unless the connection has a user.
func (c *connection) startHotStandby(ctx context.Context, s Settings) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.health.Role() != health.Standby {
		return
	}
	c.standby = newHotStandby(c, c.newSink(ctx, s))
	c.health.SetRole(health.HotStandby)
	c.standby.start(ctx)
}

// startTenure moves the connection to phase.Selected. It returns nil if the connection may not take over.
func (c *connection) startTenure(s *switchLeader) *tenure {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.health.Status(health.Brief).May(health.TakeOver) {
		return nil
	}
	c.tenure = newTenure(s, c, c.standby, c.tenure)
	c.standby, c.phase = nil, phase.Selected
	c.health.SetRole(health.Selected)
	return c.tenure
}

// enter publishes a tenure's next phase. It fails if a later tenure has taken the connection, which the
// earlier one must then leave alone.
func (c *connection) enter(t *tenure, p phase.Phase) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tenure != t {
		return !work.IsClosed(t.reselected)
	}
	c.phase = p
	if p.Drains() {
		c.health.SetRole(health.Draining)
	} else {
		c.health.SetRole(health.Selected)
	}
	return true
}

// restoreStandby ends a tenure without a claim, and restarts its hot standby, which may be nil. It fails if the
// connection has ended.
func (c *connection) restoreStandby(h *hotStandby) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn.Err() != nil {
		return false
	}
	c.conn.Resume() // phase.Deselect has halted it
	c.standby, c.tenure, c.phase = h, nil, phase.Standby
	if h == nil {
		c.health.SetRole(health.Standby)
	} else {
		c.health.SetRole(health.HotStandby)
		h.start(c.link.m.run)
	}
	c.link.wake.Raise()
	return true
}

// claimedTenure returns the tenure of a connection that is active or draining, or nil.
func (c *connection) claimedTenure() *tenure {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.duty.Load().epoch == 0 {
		return nil
	}
	return c.tenure
}

// close closes the connection. A fault makes that a failure of the link.
func (c *connection) close(fault error) {
	if fault != nil {
		c.fault.Store(&fault)
	}
	c.conn.Close()
}

// abort is close for a dead path, on which an orderly close would wait for the switch's response.
func (c *connection) abort(fault error) {
	c.fault.Store(&fault)
	c.conn.End(driver.ErrClosed)
	c.conn.Close()
}

// failure returns why the connection has ended, or nil if this node closed it without a fault.
func (c *connection) failure() error {
	switch err, fault := c.conn.Err(), c.fault.Load(); {
	case err == servers.ErrNoServer: // their links have counted the failures
	case err != driver.ErrClosed:
		return err
	case fault != nil:
		return *fault
	}
	return nil
}

// release ends the hot standby of a closed connection. A tenure notices the close by itself.
func (c *connection) release() {
	c.mu.Lock()
	h := c.standby
	c.standby = nil
	c.mu.Unlock()
	if h != nil {
		h.end()
	}
	c.trace.Drive(false)
}
