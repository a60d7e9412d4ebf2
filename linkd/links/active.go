package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

var (
	errSuperseded   = errors.New("another leader has taken over the switch")
	errOutOfService = errors.New("the switch reports that it is out of service")
)

// activeLink makes a claimed connection do what the state wants. Its parts look at every change of the
// state and at the switch's responses. Its fields and theirs belong to the tenure's goroutine; the
// connection's callbacks come through the mailbox.
type activeLink struct {
	*mailbox
	m        *Manager
	leader   *switchLeader
	sw       string
	link     *link
	conn     driver.Conn
	proof    standbyproof.Continuity // of conn
	exam     *examiner               // of conn
	sink     *factSink
	settings Settings // as of the selection; see current
	log      hclog.Logger
	// standby is the stopped hot standby that had the connection before; nil: there was none.
	standby *hotStandby

	// epoch is 0 until the claim is committed.
	epoch uint64
	// fenced is true once the switch has responded after the claim. No copy of an older epoch's event follows.
	fenced bool
	// claimed is the ordinal of the last fact before that response, or before the claim until then.
	claimed uint64
	// offset is a lower bound of log time minus boot time, in ms.
	offset int64
	// alarm is when step is due although nothing has changed; zero: never.
	alarm time.Time
	// contradicted is true once this node has denied the state's present report of MonitorsLost.
	contradicted bool

	requests   requests
	routers    routers
	monitors   monitors
	readiness  readiness
	snapshots  snapshots
	stuckCalls stuckCalls
}

func newActiveLink(s *switchLeader, l *link, conn driver.Conn, proof standbyproof.Continuity, settings Settings) *activeLink {
	a := &activeLink{
		mailbox: newMailbox(), m: s.m, leader: s, sw: s.sw, link: l, conn: conn, proof: proof, settings: settings,
		log: s.m.log.With("switch", s.sw, "link", l.name),
	}
	if line, ok := conn.(interface{ WatchProgress(func() uint64) }); ok {
		line.WatchProgress(func() uint64 { return s.m.o.Replica.View().Index() })
	}
	a.requests.a = a
	a.routers = routers{a: a, jobs: make(jobs)}
	a.monitors = monitors{a: a, jobs: make(jobs)}
	a.readiness.a = a
	a.snapshots = newSnapshots(a)
	a.stuckCalls.a = a
	return a
}

// current returns the link's present settings. Only leadersOptions may be read from them: the
// connection keeps the others that it was opened with.
func (a *activeLink) current() *Settings { return &a.link.config.Load().settings }

// run calls step until the link cannot stay active, and returns why.
func (a *activeLink) run(ctx context.Context) error {
	for {
		changed := a.m.o.Replica.Changed()
		v := a.m.o.Replica.View()
		switch {
		case a.superseded(v):
			return errSuperseded
		case !a.conn.Usable():
			return cmp.Or(a.conn.Err(), fmt.Errorf("%w: %s", errOutOfService, a.conn.Status()))
		case a.exam.failure() != nil:
			return a.exam.failure()
		case a.monitorsLost(v):
			return errMonitorsLost
		}
		a.alarm = time.Time{}
		a.runPosted()
		a.step(ctx, v)
		var timer <-chan time.Time
		if !a.alarm.IsZero() {
			timer = time.After(max(time.Until(a.alarm), time.Millisecond))
		}
		select {
		case <-changed:
		case <-a.wake:
		case <-timer:
		case <-a.conn.Done():
			return a.conn.Err()
		case <-a.sink.stream.Dead():
			return a.sink.stream.Err()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// step runs the parts, the most urgent first.
func (a *activeLink) step(ctx context.Context, v *fsm.State) {
	// A leader's log time advances with its boot time.
	if offset := v.TimeMS() - a.m.o.Clock.Boottime().Milliseconds(); a.offset == 0 || offset > a.offset {
		a.offset = offset
	}
	a.requests.step(ctx, v)
	a.routers.step(v)
	a.monitors.step(ctx, v)
	a.readiness.step(ctx, v)
	a.snapshots.step(v)
	a.stuckCalls.step(ctx, v)
}

// wakeAt has step run again at t.
func (a *activeLink) wakeAt(t time.Time) {
	if a.alarm.IsZero() || t.Before(a.alarm) {
		a.alarm = t
	}
}

// superseded reports whether the state has a later epoch of the switch.
func (a *activeLink) superseded(v *fsm.State) bool {
	l, _ := v.Link(a.link.name)
	sw, _ := v.Switch(l.GetSwitch())
	return l.GetEpoch() != a.epoch || sw.GetEpoch() != a.epoch
}

// knows reports whether the state has the facts up to an ordinal, and those up to claimed.
func (a *activeLink) knows(v *fsm.State, ordinal uint64) bool {
	l, ok := v.Link(a.link.name)
	return ok && l.LastOrdinal >= max(ordinal, a.claimed)
}

// free reports whether a device's job may start: it is not under way, its last result is in the state,
// and the pause after a failure is over.
func (a *activeLink) free(v *fsm.State, j *job) bool {
	if j == nil {
		return true
	}
	if j.open || !a.knows(v, j.fact) {
		return false
	}
	if time.Until(j.again) > 0 {
		a.wakeAt(j.again)
		return false
	}
	return true
}
