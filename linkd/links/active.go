package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

var (
	errSuperseded   = errors.New("another leader has taken over the switch")
	errOutOfService = errors.New("the switch reports that it is out of service")
)

// activeLink is a connection that is driven, or about to be: it makes the connection do
// what the state wants. It looks at every change of the state and at what the switch
// answered. Its fields and those of its parts belong to its goroutine; the connection's
// callbacks come through the mailbox.
type activeLink struct {
	*mailbox
	m        *Manager
	leader   *switchLeader
	sw       string
	link     *link
	conn     driver.Conn
	proof    standbyproof.Continuity // of conn
	settings Settings                // at the time of the claim; see current
	log      hclog.Logger

	sink    *factSink
	standby *hotStandby   // that the connection was taken from; may be nil
	reading bool          // the connection's facts go to sink
	before  *factSink     // has the connection's facts so far, if this node drove it in an earlier term; else nil
	resumed chan struct{} // closed when this node leads again and drives the connection on

	handedOver bool // the old leader read its link until this one had all monitors

	epoch   uint64    // 0: not claimed
	claimed uint64    // facts up to this ordinal came before the claim, or the fence
	fenced  bool      // no copy of an old epoch's facts can come any more
	offset  int64     // log time less boottime, ms, at least
	alarm   time.Time // look again then; zero: no need

	contradicted bool // others say that it brings nothing, and were told that it does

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
		log: s.m.log.With("switch", s.sw, "link", l.name), resumed: make(chan struct{}),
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

// run looks and acts until the connection is over or not ours any more.
func (a *activeLink) run(ctx context.Context) error {
	for {
		changed := a.m.o.Replica.Changed()
		v := a.m.o.Replica.View()
		switch {
		case a.superseded(v):
			return errSuperseded
		case !a.conn.Usable():
			return cmp.Or(a.conn.Err(), fmt.Errorf("%w: %s", errOutOfService, a.conn.Status()))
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

// step does what there is to do, in the order of its urgency.
func (a *activeLink) step(ctx context.Context, v *fsm.State) {
	// A leader's log time goes on by its boottime.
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

// superseded tells whether the state knows a later epoch of the switch.
func (a *activeLink) superseded(v *fsm.State) bool {
	l, _ := v.Link(a.link.name)
	sw, _ := v.Switch(l.GetSwitch())
	return l.GetEpoch() != a.epoch || sw.GetEpoch() != a.epoch
}

// knows tells whether the state has the facts up to an ordinal, and what came before the
// claim.
func (a *activeLink) knows(v *fsm.State, ordinal uint64) bool {
	l, ok := v.Link(a.link.name)
	return ok && l.LastOrdinal >= max(ordinal, a.claimed)
}

// free tells whether a device's work can be taken up: nothing is under way, the
// state knows what came of the last time, and the pause after a failure is over.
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

// leave closes a connection that was driven: first what it still had read goes
// into the log, then the log hears that nothing more comes. complete says that all of it
// took effect.
func (a *activeLink) leave(fault error) (complete bool) {
	why := a.conn.Err()
	if !a.superseded(a.m.o.Replica.View()) {
		complete = a.sink.flush(a.m.run)
		ctx, cancel := context.WithTimeout(a.m.run, flushLimit)
		defer cancel()
		a.m.report(ctx, &fsmpb.LinkReport{Link: a.link.name, Epoch: a.epoch, Closed: true, Reason: cmp.Or(why, fault, errGivenUp).Error()})
	}
	a.sink.close()
	a.link.close(a.conn, fault)
	return complete
}
