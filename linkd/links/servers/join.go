package servers

import (
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// stage is how far a member has come in an epoch. The zero value means that it has not been reviewed.
type stage int

const (
	// duplicate: another member reads its server.
	duplicate stage = iota + 1
	// joining: its backlog is not committed yet, or its picture may be behind the state.
	joining
	// current: its snapshots are valid.
	current
	// joined: it has also caught up.
	joined
)

// stragglerWait is how long an epoch's first snapshots wait for the other servers after one is current.
const stragglerWait = 500 * time.Millisecond

// epoch is the time of one sink. Conn.mu guards it.
type epoch struct {
	stages   map[*member]stage
	absences map[string]*absence // by link
	// ready is closed by setReady when snapshots may start. A server that is later needs its own resync.
	ready    <-chan struct{}
	setReady func()
}

func newEpoch() *epoch {
	ready := make(chan struct{})
	return &epoch{
		stages: make(map[*member]stage), absences: make(map[string]*absence),
		ready: ready, setReady: sync.OnceFunc(func() { close(ready) }),
	}
}

func (c *Conn) presentEpoch() *epoch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.epoch
}

// forget drops a member that has ended. e may be nil.
func (e *epoch) forget(m *member) {
	if e != nil {
		delete(e.stages, m)
	}
}

// startJoin runs join. The caller holds mu.
func (c *Conn) startJoin(e *epoch, m *member) {
	e.stages[m] = joining
	report := &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED}
	if replaced := c.server(m.link).GetSameAs(); c.members[replaced] == nil {
		report.SameAs = replaced
	}
	c.Go(func() { c.join(e, m, report) })
}

// join is a takeover of one server. It gives up only if the member, the epoch or the leader's term ends.
func (c *Conn) join(e *epoch, m *member, report *fsmpb.ServerReport) {
	leads := c.avoidGap(m)
	if !leads {
		return
	}
	report.Gap = !m.continues()
	applied := c.commit(e, m, reportFact(m.link, report)) // the driver must see the new session and all earlier notes
	if !applied {
		return
	}
	c.o.Logger.Info("reading a server", "link", m.link, "gap", c.server(m.link).GetGap())
	c.read(m)
	if !m.fence() {
		return
	}
	late := c.setCurrent(e, m)
	if s := c.server(m.link); late || s.GetGap() || s.GetLostMs() != 0 {
		c.catchUp(e, m)
	} else {
		c.setJoined(e, m)
	}
}

// catchUp resyncs one server, and repeats the agent requests that it may lack. A step fails only if the member
// has ended or is halted, and the next epoch then starts again.
func (c *Conn) catchUp(e *epoch, m *member) {
	ok := c.resync(e, m)
	if !ok && c.isLost(m) && m.Err() == nil { // its return starts another
		c.setJoined(e, m)
	}
	if s := c.server(m.link); ok && (s.GetGap() || s.GetBehind()) {
		ok = c.repeatAgentRequests(m)
	}
	if ok {
		ok = c.commit(e, m, reportFact(m.link, &fsmpb.ServerReport{Kind: fsmpb.ServerReport_RESYNCED}))
	}
	if ok {
		c.setJoined(e, m)
	}
}

func (c *Conn) setJoined(e *epoch, m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.stages[m] = joined
}

// avoidGap gives leadership away if that avoids a gap, and reports whether the member is to join.
func (c *Conn) avoidGap(m *member) bool {
	if s := c.server(m.link); s == nil || s.Gap || m.continues() {
		return true
	}
	if !m.fence() { // the event that proves an overlap may be on its way
		return false
	}
	return m.continues() || c.o.Consult(m.link)
}

// commit sends a fact, which may be nil, and reports whether it and all earlier ones have been applied.
func (c *Conn) commit(e *epoch, m *member, f *fsmpb.Fact) bool {
	return m.await(func(done func(bool)) {
		c.WithEventLock(func() {
			if c.epoch != e || m.Err() != nil { // Lead changes the epoch in turn
				done(false)
				return
			}
			c.Emit(f)
			c.Sink.AfterApplied(done)
		})
	})
}

// read commits a member's backlog and its later events, and starts the requests that have waited.
func (c *Conn) read(m *member) {
	m.SetSink(memberSink{c, m})
	c.mu.Lock()
	m.read.Store(true)
	for _, start := range m.waiting {
		start()
	}
	m.waiting = nil
	c.mu.Unlock()
	c.o.Joined()
}

// setCurrent includes a member in the snapshots, and reports whether they have started without it.
func (c *Conn) setCurrent(e *epoch, m *member) (late bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.stages[m] = current
	select {
	case <-e.ready:
		return true
	default:
	}
	if slices.ContainsFunc(c.ranked(), func(x *member) bool { return e.stages[x] < current && e.stages[x] != duplicate }) {
		c.After(stragglerWait, e.setReady)
	} else {
		e.setReady()
	}
	return false
}

// awaitCurrent returns the members whose snapshots are valid.
func (c *Conn) awaitCurrent() []*member {
	e := c.presentEpoch()
	if e == nil {
		return nil
	}
	select {
	case <-e.ready:
	case <-c.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(c.ranked(), func(m *member) bool { return e.stages[m] < current })
}

// resync commits one server's view of all monitored devices, those with calls first.
func (c *Conn) resync(e *epoch, m *member) bool {
	v := c.o.View()
	devices := slices.SortedStableFunc(v.Devices(c.o.Switch), func(a, b *fsm.Device) int { return len(b.Calls) - len(a.Calls) })
	for _, d := range devices {
		if !v.Wanted(d) && !v.Reported(d) {
			continue
		}
		if !c.snapshot(m, d.Id, driver.SnapshotOptions{Agents: true, Continuous: d.Compared}) {
			return false
		}
	}
	return c.commit(e, m, nil)
}
