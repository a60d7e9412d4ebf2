package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/linkd/links/internal/servers"
)

// hold keeps a new connection until it ends. It returns nil unless the end is a failure of the link.
func (l *link) hold(ctx context.Context, conn driver.Conn, opened *config) error {
	l.connected(conn, opened)
	defer l.disconnect(conn)
	var reopen <-chan time.Time // runs while the connection is outdated
	for {
		statusChanged := conn.StatusChanged()
		var leadership <-chan struct{}
		if l.status().Via != "" {
			leadership = l.m.change()
		}
		l.startHotStandby(ctx)
		l.noteStatus(conn)
		switch {
		case l.superfluous():
			return nil
		case !l.outdated():
			reopen = nil
		case reopen == nil:
			reopen = time.After(l.reopenDelay())
		}
		select {
		case <-reopen:
			if l.outdated() {
				return nil
			}
			reopen = nil
		case <-conn.Done():
			return l.failureOf(conn)
		case <-statusChanged:
		case <-leadership:
		case <-l.turn:
		case <-ctx.Done():
			return nil
		}
	}
}

// connected starts a connection in phase.Standby.
func (l *link) connected(conn driver.Conn, opened *config) {
	proof := l.newProof(conn, opened)
	exam := newExaminer(l, conn, proof.Traits().OwnMonitors)
	l.set(StandingBy, 0) // before the leader can select it
	l.mu.Lock()
	l.exam = exam
	if l.mustProveItself(l.config.Load()) {
		exam.presume()
	}
	l.conn, l.opened, l.phase = conn, opened, phase.Standby
	l.vitals = &vitals{proof: proof, answered: time.Now()}
	l.dial.connected()
	isCarrier, retried := l.composite() != nil, l.refusals.failed
	l.mu.Unlock()
	if exam.enabled {
		l.m.wg.Go(exam.run)
	}
	log := l.m.log.Info
	if retried {
		log = l.m.log.Debug
	}
	if !isCarrier {
		log("link associated", "link", l.name, "status", conn.Status())
	}
}

// disconnect closes the connection and ends its hot standby. A tenure notices the end by itself.
func (l *link) disconnect(conn driver.Conn) {
	conn.Close()
	l.mu.Lock()
	h := l.standby
	l.conn, l.opened, l.fault = nil, nil, nil
	l.phase, l.tenure, l.standby = "", nil, nil
	l.normal = time.Time{}
	l.info.Via = ""
	l.mu.Unlock()
	if h != nil {
		h.end()
	}
	l.m.wake()
}

// superfluous reports whether the connection is to be closed now.
func (l *link) superfluous() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.use == removed:
		return true
	case l.selected():
		return false
	case l.info.Via != "" && !l.m.leads(): // a follower's standby needs a path of its own
		return true
	}
	return l.use == keepClosed || l.astray(l.config.Load()) != nil
}

// outdated reports whether the connection is a standby that must be reopened with new settings.
func (l *link) outdated() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.selected() && !l.m.isTarget(l) && !l.config.Load().sameConnection(l.opened)
}

// failureOf returns why a connection has ended, or nil if this node closed it without a fault.
func (l *link) failureOf(conn driver.Conn) error {
	if conn.Err() == servers.ErrNoServer { // their links have counted the failures
		return nil
	}
	if conn.Err() != driver.ErrClosed {
		return conn.Err()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fault
}

// close closes a connection. A fault makes that a failure of the link.
func (l *link) close(conn driver.Conn, fault error) {
	l.mu.Lock()
	if l.conn == conn && fault != nil {
		l.fault = fault
	}
	l.mu.Unlock()
	conn.Close()
}

// noteStatus updates normal.
func (l *link) noteStatus(conn driver.Conn) {
	works := operational(conn) && l.examiner().condition().Usable()
	if works == l.works() {
		return
	}
	var since time.Time
	if works {
		since = time.Now()
	}
	l.mu.Lock()
	l.normal = since
	l.mu.Unlock()
	l.m.wake()
}

// operational reports whether the switch's status on a connection is normal, possibly under load.
func operational(c driver.Conn) bool {
	switch c.Status() {
	case fsm.StatusNormal, fsm.StatusMessagesLost, fsm.StatusOverloadImminent, fsm.StatusOverloadReached, fsm.StatusOverloadRelieved:
		return c.Usable()
	}
	return false
}

// selected reports whether a tenure has the connection, itself or through its carrier. The caller holds the lock.
func (l *link) selected() bool { return l.tenure != nil || l.isServer && l.info.Epoch != 0 }

// dispensable reports whether there is a connection that the leader does not depend on. The caller holds the lock.
func (l *link) dispensable() bool { return l.phase == phase.Standby || l.phase == phase.Draining }

// selectable reports whether a tenure could start. The caller holds the lock.
func (l *link) selectable() bool {
	return l.dispensable() && operational(l.conn) && l.exam.condition().Usable()
}

// examiner returns that of the latest connection; nil: there has been none.
func (l *link) examiner() *examiner {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.exam
}

// startTenure moves the connection to phase.Selected. It returns nil if that is not possible.
func (l *link) startTenure(s *switchLeader) *tenure {
	settings := l.config.Load().settings
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.selectable() {
		return nil
	}
	setup := phase.Setup{Origin: l.phase, Exclusive: settings.Standby == Cold, ConnectTimeout: settings.ConnectTimeout, MonitorLag: settings.MonitorLag}
	t := &tenure{
		activeLink: newActiveLink(s, l, l.conn, l.vitals.proof, settings),
		state:      phase.State{Phase: phase.Selected, Setup: setup, Handover: s.lastEnd, Since: time.Now()},
		previous:   previousLink{m: l.m, term: s.term, claimed: lastActive(l.m.o.Replica.View(), s.sw), vital: crash.Alive},
		reselected: make(chan struct{}),
	}
	t.exam = l.exam
	if l.phase == phase.Draining {
		t.earlier = l.tenure.sink
		close(l.tenure.reselected)
	}
	if h := l.standby; h != nil {
		h.stop() // its responses wait in its mailbox, in case it is restored
		t.standby, t.sink, t.attached = h, h.sink, true
	} else {
		t.sink = newFactSink(l.m, l.name, t.proof, settings)
		t.sink.exam = l.exam
	}
	l.phase, l.tenure, l.standby = phase.Selected, t, nil
	l.vitals.sink = t.sink
	return t
}

// publish shows a tenure's next phase to other goroutines. It fails if a later tenure has taken the
// connection, which the earlier one must then leave alone.
func (l *link) publish(t *tenure, p phase.Phase) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tenure == t {
		l.phase = p
	}
	return !isClosed(t.reselected)
}
