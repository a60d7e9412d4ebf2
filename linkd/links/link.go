package links

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/trace"
	"google.golang.org/protobuf/proto"
)

// State is what a node does with a link.
type State string

// The states of a link on a node.
const (
	Disabled   State = "disabled"   // by provisioning
	Idle       State = "idle"       // not wanted on this node now: a follower stands by on the link in use
	Connecting State = "connecting" // connecting or associating
	Down       State = "down"       // waiting to try again
	StandingBy State = "standby"    // open on a follower, with the leader's monitors or without
	Spare      State = "spare"      // open on the leader, and not driven
	Active     State = "active"     // claimed and driven by this node
	Draining   State = "draining"   // was driven by this node, and is read until it is claimed by another
)

// link is one link on this node. It keeps a connection open while that is wanted, and
// tries again when it is lost.
type link struct {
	m      *Manager
	name   string
	config atomic.Pointer[config]
	turn   chan struct{} // one slot: something changed
	memory sync.Map      // the driver's, across connections
	active atomic.Bool   // its state is Active

	created   time.Time
	rejection rejection
	restarted atomic.Bool // by an operator: the next attempt does not wait for loginDue

	mu     sync.Mutex
	wanted bool // it is to be open
	hot    bool // it stands by hot, if its settings say so
	gone   bool // it isn't provisioned any more

	conn     driver.Conn
	opened   *config     // that conn was opened with
	driven   bool        // by the leader, or draining: not closed because it isn't wanted
	normal   time.Time   // since when the switch says on it that it works; zero: it doesn't
	fault    error       // why the connection was closed by this node, if the link failed
	draining *activeLink // not nil: the connection can be taken back
	standby  *hotStandby // not nil: the connection stands by hot
	vitals   *vitals     // of conn
	trace    *trace.Source

	tried    bool // an attempt failed since it was last wanted
	failures int
	refused  bool     // the last attempt had a wrong password
	reached  bool     // the last failure was on an open connection
	rush     bool     // try again at once
	abort    func()   // ends the attempt that is under way; nil: there is none
	info     LinkInfo // what only this node knows of it
}

// config is what the state says of a link.
type config struct {
	*fsm.Link
	sw       *fsm.Switch
	settings Settings
	siblings []*fsm.Link // the links of its switch
	way      string      // what is known of the only node that can open it; empty: any can
}

// sameConnection tells whether a connection that was opened as one config says is as the
// other one wants it.
func (c *config) sameConnection(o *config) bool {
	own := func(c *config) []*fsmpb.Option {
		return slices.DeleteFunc(options(c.sw, c.Link), func(o *fsmpb.Option) bool { return slices.Contains(leadersOptions, o.Name) })
	}
	return c.Address == o.Address && sameOptions(own(c), own(o))
}

// sameTLS reports whether two configs encrypt the link alike.
func (c *config) sameTLS(o *config) bool {
	own := func(c *config) []*fsmpb.Option {
		return slices.DeleteFunc(options(c.sw, c.Link), func(o *fsmpb.Option) bool { return !slices.Contains(tlsOptions, o.Name) })
	}
	return sameOptions(own(c), own(o))
}

func sameOptions(a, b []*fsmpb.Option) bool {
	return slices.EqualFunc(a, b, func(a, b *fsmpb.Option) bool { return a == b || proto.Equal(a, b) })
}

func newLink(m *Manager, name string) *link {
	return &link{m: m, name: name, created: time.Now(), info: LinkInfo{State: Idle, Since: time.Now()}, turn: make(chan struct{}, 1)}
}

// configure takes over the provisioned part of the link. A standby with another address or
// other settings is opened anew. One that is driven goes on with the settings that it was
// opened with, and is left for another link if its address or encryption changes.
func (l *link) configure(sw *fsm.Switch, provisioned *fsm.Link, siblings []*fsm.Link) {
	c, before := &config{Link: provisioned, sw: sw, siblings: siblings, way: l.m.wayTo(sw)}, l.config.Load()
	set := before == nil || !sameOptions(before.sw.Settings, sw.Settings) || !sameOptions(before.Settings, provisioned.Settings)
	if !set {
		c.settings = before.settings
	} else {
		var err error
		if c.settings, err = settingsOf(l.m.o.Drivers, sw, provisioned); err != nil {
			l.m.log.Error("invalid link setting: using its default", "error", err)
		}
	}
	l.config.Store(c)
	if before != nil && before.way != c.way {
		l.retryNow()
	}
	if set || before.Address != c.Address || before.Disabled != c.Disabled || before.way != c.way {
		l.poke()
	}
}

// sibling tells whether a link leads to the same switch.
func (l *link) sibling(name string) bool {
	return slices.ContainsFunc(l.config.Load().siblings, func(o *fsm.Link) bool { return o.Name == name })
}

func (l *link) priority() int32 { return l.config.Load().Priority }

// cold tells whether the link is open only where it is driven.
func (l *link) cold() bool { return l.config.Load().settings.Standby == Cold }

// want says whether the connection is to be kept, and whether it may stand by hot. One
// that does goes on with it.
func (l *link) want(on, hot bool) {
	l.mu.Lock()
	changed := l.wanted != on || l.hot != hot
	l.tried = l.tried && l.wanted
	l.wanted, l.hot = on, hot
	l.mu.Unlock()
	if changed {
		l.poke()
	}
}

func (l *link) retire() {
	l.mu.Lock()
	l.gone = true
	l.mu.Unlock()
	l.poke()
}

// retryNow has a link that isn't open tried again at once. An attempt that is under way
// for a while begins anew.
func (l *link) retryNow() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != nil {
		return
	}
	l.tried, l.rush, l.failures = false, true, 0
	if l.abort != nil && time.Since(l.info.Since) >= l.config.Load().settings.ConnectTimeout/8 {
		l.abort()
	}
	l.poke()
}

// poke has run look again.
func (l *link) poke() {
	select {
	case l.turn <- struct{}{}:
	default:
	}
}

func (l *link) set(s State, epoch uint64) {
	l.mu.Lock()
	if l.info.State != s {
		l.info.State, l.info.Since = s, time.Now()
	}
	l.info.Epoch = epoch
	l.active.Store(s == Active)
	l.trace.Drive(s == Active || s == Draining)
	l.mu.Unlock()
	l.m.wake()
}

// run keeps the connection until the link is gone.
func (l *link) run(ctx context.Context) {
	var again, opened time.Time // no attempt before again; when the last one began
	drops := 0                  // connections in a row that were lost early
	for {
		c := l.config.Load()
		l.mu.Lock()
		on, gone := l.wanted, l.gone
		if !on {
			l.tried, l.failures, again = false, 0, time.Time{}
		}
		if l.rush {
			l.rush = false
			if soon := opened.Add(retryMin); soon.Before(again) {
				again = soon
			}
		}
		l.mu.Unlock()
		var timer <-chan time.Time
		due := again
		if login := l.loginDue(); login.After(due) && !l.restarted.Load() {
			due = login
		}
		switch {
		case gone || ctx.Err() != nil:
			return
		case !on && c.Disabled:
			l.set(Disabled, 0)
		case !on:
			l.set(Idle, 0)
		case time.Now().Before(due):
			timer = time.After(time.Until(due))
		default:
			opened = time.Now()
			l.restarted.Store(false)
			conn, err := l.attempt(ctx, c)
			if err == nil {
				l.mu.Lock()
				l.failures = min(l.failures, drops) // the attempts during an outage say nothing about this connection
				drops = l.failures + 1
				l.mu.Unlock()
				if err = l.hold(ctx, conn, c); time.Since(opened) > c.settings.ReconnectMax {
					drops = 1
				}
			}
			if err != nil && !errors.Is(err, errAnew) && ctx.Err() == nil {
				again = time.Now().Add(l.failed(ctx, err, c.settings, time.Since(opened)))
			}
			continue
		}
		select {
		case <-timer:
		case <-l.turn:
		case <-ctx.Done():
		}
	}
}

var errAnew = errors.New("the connection attempt was cancelled by a link restart")

// attempt opens the connection, unless retryNow wants it done anew.
func (l *link) attempt(ctx context.Context, c *config) (driver.Conn, error) {
	trying, abort := context.WithCancel(ctx)
	defer abort()
	l.mu.Lock()
	l.abort = abort
	l.mu.Unlock()
	conn, err := l.open(trying, c)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.abort = nil
	if err != nil && trying.Err() != nil && ctx.Err() == nil {
		err = errAnew
	}
	return conn, err
}

// deniedWait is the time between two tries with a wrong password. Hosts are shut out after some of them: eight
// in ten minutes, as FreePBX has it, and there are three nodes.
const deniedWait = 4 * time.Minute

// failed notes a lost connection or a failed attempt and says how long to wait.
// The wait doubles with each failure up to its limit, and starts again after a
// connection that held: that is opened anew at once. While another link of the switch
// works there is no hurry.
func (l *link) failed(ctx context.Context, err error, s Settings, lasted time.Duration) time.Duration {
	held := lasted > s.ReconnectMax
	l.mu.Lock()
	if held {
		l.failures = 0
	}
	failures := l.failures
	l.failures++
	l.tried, l.info.LastError, l.info.Failed = true, err.Error(), time.Now()
	l.info.Losses++
	l.refused, l.reached = errors.Is(err, driver.ErrDenied), !errors.Is(err, errNotReached)
	l.mu.Unlock()
	l.set(Down, 0)
	base, most := retryMin, s.ReconnectMax
	if l.m.otherWorks(l) {
		base, most = s.RestartDelay, max(s.RestartDelay, s.ReconnectMax)
	}
	d := min(base<<min(failures, 20), most) // an hour is the longest base
	switch {
	case errors.Is(err, errYielded):
		d = s.ReconnectMax
	case base != retryMin:
		d += rand.N(d/4 + 1)
	case held:
		d = 0
	default:
		d = d/2 + rand.N(d/2+1)
	}
	if l.countRejection(ctx, err) {
		d = max(time.Until(l.loginDue()), loginRetries[0])
	} else if errors.Is(err, driver.ErrDenied) {
		d = deniedWait + rand.N(deniedWait/4)
	}
	l.m.metrics.losses.WithLabelValues(l.name).Inc()
	say := l.m.log.Debug
	if failures == 0 { // once, until it was up again
		say = l.m.log.Warn
	}
	say("link down", "link", l.name, "reason", err, "again_in", d.Round(time.Millisecond).String())
	return d
}

// denied reports whether the link waits out deniedWait.
func (l *link) denied() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.refused
}

// hold keeps a connection until it is lost (the error says why) or isn't wanted
// any more (nil).
func (l *link) hold(ctx context.Context, conn driver.Conn, opened *config) error {
	proof := l.newProof(conn, opened)
	l.set(StandingBy, 0) // before the leader can acquire it
	l.mu.Lock()
	l.conn, l.opened, l.driven, l.draining, l.tried, l.fault, l.rush = conn, opened, false, nil, false, nil, false
	l.vitals = &vitals{proof: proof, answered: time.Now()}
	l.mu.Unlock()
	l.m.log.Info("link associated", "link", l.name, "status", conn.Status())
	defer func() {
		conn.Close()
		l.mu.Lock()
		h := l.standby
		l.conn, l.opened, l.standby, l.normal, l.info.Via = nil, nil, nil, time.Time{}, ""
		l.mu.Unlock()
		if h != nil {
			h.end()
		}
		l.m.wake()
	}()
	var over time.Time // when it makes way for one as the state wants it; zero: it is one
	for {
		news := conn.StatusChanged()
		var leadership <-chan struct{}
		if l.status().Via != "" {
			leadership = l.m.change()
		}
		l.standBy(ctx, conn)
		l.noteStatus(conn)
		c := l.config.Load()
		l.mu.Lock()
		stale := !l.driven && !l.m.next(l) && !c.sameConnection(opened) // a driven one is left first
		// A follower's standby is worth having only if it has a path of its own.
		borrowed := l.info.Via != "" && !l.m.leads()
		unwanted := l.gone || !l.driven && (!l.wanted || borrowed || l.astray(c) != nil)
		l.mu.Unlock()
		if !stale {
			over = time.Time{}
		} else if over.IsZero() {
			over = time.Now().Add(l.patience())
		}
		if unwanted || stale && !time.Now().Before(over) {
			return nil
		}
		var due <-chan time.Time
		if stale {
			due = time.After(time.Until(over))
		}
		select {
		case <-due:
		case <-conn.Done():
			if conn.Err() == driver.ErrClosed {
				l.mu.Lock()
				defer l.mu.Unlock()
				return l.fault
			}
			return conn.Err()
		case <-news:
		case <-leadership:
		case <-l.turn:
		case <-ctx.Done():
			return nil
		}
	}
}

// close closes a connection. If fault isn't nil the link failed, though its connection
// did not.
func (l *link) close(conn driver.Conn, fault error) {
	l.mu.Lock()
	if l.conn == conn && fault != nil {
		l.fault = fault
	}
	l.mu.Unlock()
	conn.Close()
}

// standBy makes a connection that isn't driven stand by as its settings say. A
// node that has just started reads the log of minutes in seconds: it doesn't
// compare that with what the switch says now.
func (l *link) standBy(ctx context.Context, conn driver.Conn) {
	s := l.config.Load().settings
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.m.current.Load() != nil && s.Standby == Hot && l.vitals.proof.Traits().OwnMonitors && l.hot && !l.driven && l.standby == nil {
		l.standby = newHotStandby(ctx, l, conn, l.vitals.proof, s)
		l.vitals.sink = l.standby.sink
	}
}

// noteStatus notes since when the switch says on a connection that it works.
func (l *link) noteStatus(conn driver.Conn) {
	up := operational(conn)
	l.mu.Lock()
	changed := up == l.normal.IsZero()
	if changed {
		l.normal = time.Time{}
		if up {
			l.normal = time.Now()
		}
	}
	l.mu.Unlock()
	if changed {
		l.m.wake()
	}
}
