package active

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health/fitness"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// ErrOutOfService ends a link on which the switch reports that it does no work.
var ErrOutOfService = errors.New("the switch reports that it is out of service")

var errSuperseded = errors.New("another leader has taken over the switch")

// Connection is a selected connection with its parts.
type Connection struct {
	Name     string // of its link
	Conn     driver.Conn
	Proof    standbyproof.Continuity
	Examiner Examiner
	Sink     *factsink.Sink
	// Mailbox brings the connection's callbacks to the goroutine that uses the Link.
	Mailbox *work.Mailbox
	// StoodBy is true if a hot standby has started monitors on the connection.
	StoodBy bool

	// Hot and MaxOutstanding are the link's settings as of the selection.
	Hot            bool
	MaxOutstanding int
	// Settings returns those that take effect at once.
	Settings func() Settings
}

// Examiner is the part of a health.Examiner that the active link uses.
type Examiner interface {
	Condition() fitness.Condition
	Failure() error
	RetriesOften(device string) bool
}

// Settings are those of a link's settings that can change while it is active.
type Settings struct {
	CallGap, DeviceGap time.Duration
	ResyncRate         int
	IgnoreStuckCalls   bool
}

// Link runs a connection for one epoch. Its parts look at every change of the state, and at the switch's
// responses. It is not safe for concurrent use.
type Link struct {
	node *Node
	term *Term
	sw   string
	c    Connection
	log  hclog.Logger

	// epoch is 0 until Begin.
	epoch uint64
	// fenced is true once the switch has responded after the claim. No copy of an older epoch's event follows.
	fenced bool
	// claimed is the ordinal of the last fact before that response, or before the claim until then.
	claimed uint64
	// offset is a lower bound of log time minus boot time, in ms.
	offset int64
	// alarm is when step is due although nothing has changed; zero: never.
	alarm time.Time
	// halted is true from TakeBackRequests on. The connection's callbacks read it.
	halted atomic.Bool

	missedEvents missedEvents
	requests     requests
	routers      routers
	monitors     monitors
	readiness    readiness
	snapshots    snapshots
	audit        audit
	stuckCalls   stuckCalls
}

// NewLink returns the Link of a connection that has yet to be claimed.
func (t *Term) NewLink(c Connection) *Link {
	l := &Link{node: t.node, term: t, sw: t.sw, c: c, log: t.node.Logger.With("switch", t.sw, "link", c.Name)}
	c.Conn.SetProgress(func() uint64 { return t.node.Replica.View().Index() })
	l.missedEvents = missedEvents{link: l}
	l.requests = requests{link: l, queries: make(map[string]*attempt)}
	l.routers = routers{link: l, jobs: make(jobs)}
	l.monitors = monitors{link: l, jobs: make(jobs)}
	l.readiness = readiness{link: l}
	l.snapshots = snapshots{link: l, jobs: make(jobs)}
	l.audit = audit{link: l}
	l.stuckCalls = stuckCalls{link: l}
	return l
}

// StartMonitors requests the next of the missing monitors before the claim. It reports whether the switch
// has responded for all, except for the devices that it is known to ignore.
func (l *Link) StartMonitors(v *fsm.State) (complete bool) { return l.monitors.startAll(v) }

// RequestedMonitors lists the devices of StartMonitors. settled is false while a response is due.
func (l *Link) RequestedMonitors() (devices []string, settled bool) {
	return slices.Collect(maps.Keys(l.monitors.jobs)), l.monitors.underWay == 0
}

// Begin starts the epoch for which the sink has just been opened.
//
// It requests the switch's status, which may have changed while no link was active. Clients receive no
// status before the response, and no snapshot is requested: it must come after every event that a device
// with a gap may mistake for a copy.
func (l *Link) Begin() {
	l.epoch, l.claimed = l.c.Sink.Epoch(), l.c.Sink.LastOrdinal()
	l.c.Conn.RequestStatus(func() {
		l.c.Proof.Fence()
		last := l.c.Sink.LastOrdinal()
		l.c.Mailbox.Post(func() {
			l.fenced = true
			l.claimed = last
			l.monitors.answered = time.Now()
		})
	})
	l.monitors.retryNow()
	l.missedEvents.copiesDue = time.Now().Add(copiesWait)
}

// Run serves until the link cannot stay active, and returns why.
func (l *Link) Run(ctx context.Context) error {
	for {
		changed := l.node.Replica.Changed()
		v := l.node.Replica.View()
		switch {
		case l.Superseded(v):
			return errSuperseded
		case !l.c.Conn.Usable():
			return cmp.Or(l.c.Conn.Err(), fmt.Errorf("%w: %s", ErrOutOfService, l.c.Conn.Status()))
		case l.c.Examiner.Failure() != nil:
			return l.c.Examiner.Failure()
		}
		l.alarm = time.Time{}
		if err := l.missedEvents.step(ctx, v); err != nil {
			return err
		}
		l.c.Mailbox.Run()
		l.step(ctx, v)
		var timer <-chan time.Time
		if !l.alarm.IsZero() {
			timer = time.After(max(time.Until(l.alarm), time.Millisecond))
		}
		select {
		case <-changed:
		case <-l.c.Mailbox.Posted:
		case <-timer:
		case <-l.c.Conn.Done():
			return l.c.Conn.Err()
		case <-l.c.Sink.Dead():
			return l.c.Sink.Err()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// step runs the parts, the most urgent first.
func (l *Link) step(ctx context.Context, v *fsm.State) {
	// A leader's log time advances with its boot time.
	if offset := v.TimeMS() - l.node.Clock.Boottime().Milliseconds(); l.offset == 0 || offset > l.offset {
		l.offset = offset
	}
	l.requests.step(ctx, v)
	l.routers.step(v)
	l.monitors.step(ctx, v)
	l.readiness.step(ctx, v)
	l.snapshots.step(v)
	l.audit.step(v)
	l.stuckCalls.step(ctx, v)
}

// wakeAt has step run again at t.
func (l *Link) wakeAt(t time.Time) {
	if l.alarm.IsZero() || t.Before(l.alarm) {
		l.alarm = t
	}
}

// Superseded reports whether the state has a later epoch of the switch.
func (l *Link) Superseded(v *fsm.State) bool {
	stored, _ := v.Link(l.c.Name)
	sw, _ := v.Switch(stored.GetSwitch())
	return stored.GetEpoch() != l.epoch || sw.GetEpoch() != l.epoch
}

// hasApplied reports whether the state has the facts up to an ordinal, and those up to claimed.
func (l *Link) hasApplied(v *fsm.State, ordinal uint64) bool {
	stored, ok := v.Link(l.c.Name)
	return ok && stored.LastOrdinal >= max(ordinal, l.claimed)
}

// mayStart reports whether a device's job may start: it is not under way, its last result is in the state,
// and the pause after a failure is over.
func (l *Link) mayStart(v *fsm.State, j *job) bool {
	if j == nil {
		return true
	}
	if j.open || !l.hasApplied(v, j.fact) {
		return false
	}
	if time.Until(j.notBefore) > 0 {
		l.wakeAt(j.notBefore)
		return false
	}
	return true
}
