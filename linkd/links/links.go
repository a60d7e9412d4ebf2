package links

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/internal/vault"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/proposer"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/prometheus/client_golang/prometheus"
)

// Replica is this node's copy of the state.
type Replica interface {
	View() *fsm.State
	// Changed is closed when the state next changes.
	Changed() <-chan struct{}
	// WaitFor waits until ok says yes to a view.
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// LogTime carries the leader's log time, in ms since the Unix epoch, to the followers with each survey.
type LogTime interface {
	NowMS() int64
	LeaderTime(logMS int64)
}

// Clock is the time since some fixed moment, suspends of the machine included.
type Clock interface{ Boottime() time.Duration }

// Options of a Manager. All but those that say otherwise must be set.
type Options struct {
	NodeID  string
	Log     proposer.Log
	Secrets proposer.Secrets
	Replica Replica
	Dial    func(ctx context.Context, address string) (net.Conn, error)
	Clock   Clock
	Drivers driver.Protocols
	Logger  hclog.Logger

	// Applied calls fn with each fact that takes effect from now on, in the order
	// of the log, until stop is called; fn must not wait.
	Applied func(fn func(*fsmpb.Fact)) (stop func())
	// Late is called by such a fn, and returns how far behind the leader the fact is applied; nil: never.
	Late func() time.Duration
	// LogTime gives Late its reference. May be nil.
	LogTime LogTime
	// SteadyMS is the time by which facts are dated: see driver.Date. May be nil.
	SteadyMS func() (ms int64, ok bool)
	// Ended tells at once whether another node's process is known to have ended, so that
	// its connections are closed.
	Ended func(node string) bool
	// Vital asks a node for a sign of life, for a moment.
	Vital func(ctx context.Context, node string) crash.Vital
	// Follows tells whether this node hears a leader: only then it can say what the driven
	// link doesn't bring.
	Follows func() bool
	// Busy reports whether events or returning clients are waiting on this node. May be nil.
	Busy func() bool
	// SlowDisk reports whether this node's disk is slow, or was a moment ago. May be nil.
	SlowDisk func() bool
	// TokenFile gives the path of this node's Bearer token for a switch, or an empty string. May be nil.
	TokenFile func(sw string) string
	// Password is that of a switch's user, where its protocol has one. It is never in the
	// log.
	Password func(sw string) (string, error)
	// Files gives the paths that this node's own configuration has for a switch, by setting.
	// May be nil.
	Files func(sw string) map[string]string
	// MayOverhear is checked for as long as a client listens or records. May be nil: then it may.
	MayOverhear MayOverhear
	// Vault keeps the secret values of relayed messages. May be nil: then clients get none.
	Vault *vault.Vault
	// Mark notes a step of a takeover of a switch.
	Mark func(step failover.Step, sw string)
	// Gaps notes how many devices a claim of a switch has left with a gap. May be nil.
	Gaps func(sw string, devices int)

	// Edge keeps the node from opening and tunnelling links.
	Edge bool
	// Metrics may be nil.
	Metrics prometheus.Registerer
	// Trace keeps what is said on the links; may be nil.
	Trace *trace.Ring
	// Boot is this process's boot ID. Until the state knows it, the state is still
	// being read from the log, and a hot standby waits. May be empty: then it
	// doesn't.
	Boot string
	// Relay connects to a link's switch through another node, which can reach it when
	// this one can't. May be nil: then links are not relayed.
	Relay func(ctx context.Context, node, link string) (net.Conn, error)
	// Reach asks another node which switches it has a working link to, HandOver gives
	// leadership to it. Both may be nil: then leadership stays where it is.
	Reach    func(ctx context.Context, node string) ([]string, error)
	HandOver func(ctx context.Context, node string) error
	// Survey passes a request to another node's Manager.Surveyed, and returns the response. May be
	// nil: then only Reach is used, a dead link is found by its keepalive, and standbys do not anchor.
	Survey func(ctx context.Context, node string, request []byte) ([]byte, error)
	// Advancing reports whether a node has lately stored this leader's entries, so that a failed HandOver
	// to it is worth repeating. May be nil: it never is.
	Advancing func(node string) bool
	// Detoured reports whether this node reaches another only through a third. May be nil.
	Detoured func(node string) bool
	// Votes reports whether a node is a voter. May be nil: all are.
	Votes func(node string) bool
	// Unheard reports whether the last leader has been silent for as long as its followers allow. May be nil.
	Unheard func(node string) bool
	// Nearest moves leadership to the node that is nearest to the switches, and PreferredSite,
	// which comes first, to a node of that site.
	Nearest       bool
	PreferredSite string
	// SkipResync plants a fault: snapshots are never asked for, so that what
	// changed while nobody listened stays wrong. A drill must find it.
	SkipResync bool
}

// Manager keeps this node's links.
type Manager struct {
	o        Options
	log      hclog.Logger
	metrics  *metrics
	relays   relays
	released released
	quiet    quietParties
	policy   placement.Policy       // the placer's
	placer   atomic.Pointer[placer] // nil: this node does not lead
	draining atomic.Int32           // connections that are read on after leadership was lost
	shared   sync.Map               // driver.Link.Shared

	// current is when the state first became up to date; nil: it is still being read from the Raft log.
	current    atomic.Pointer[time.Time]
	busyReport atomic.Pointer[time.Time] // when a member last reported Busy; may be nil

	// A link's lock comes before this one.
	mu      sync.Mutex
	links   map[string]*link
	leaders map[string]*switchLeader     // by switch; nil: this node doesn't lead
	plans   map[string]placement.Standby // by switch: the links on which the leader wants this node to stand by
	changed chan struct{}                // closed when a link or the leadership changes
	run     context.Context
	looked  chan struct{} // closed once the state's links are there
	wg      tasks
}

// New makes a Manager; it does nothing until Run.
func New(o Options) *Manager {
	none, cancel := context.WithCancel(context.Background())
	cancel() // a leader may come and go before Run
	if o.Late == nil {
		o.Late = func() time.Duration { return 0 }
	}
	m := &Manager{
		run: none, looked: make(chan struct{}),
		o: o, log: o.Logger, metrics: newMetrics(o.Metrics, o.Logger),
		policy: placement.Policy{Nearest: o.Nearest, Site: o.PreferredSite},
		links:  make(map[string]*link), plans: make(map[string]placement.Standby), changed: make(chan struct{}),
	}
	if o.Metrics != nil {
		if err := o.Metrics.Register(gauges{m}); err != nil {
			m.log.Error("link state metrics not exported", "error", err)
		}
	}
	return m
}

// Run keeps the standby connections that provisioning asks for, until ctx ends.
// It returns when every connection is closed, relayed ones too, and every goroutine done.
func (m *Manager) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer m.relays.end()
	if m.o.Edge {
		<-ctx.Done()
		return nil
	}
	m.mu.Lock()
	m.run = ctx
	m.mu.Unlock()
	check := time.NewTicker(followCheck)
	defer check.Stop()
	for first := true; ; first = false {
		own, applied := m.change(), m.o.Replica.Changed()
		m.provision(ctx, m.o.Replica.View())
		if first {
			close(m.looked)
		}
		select { // the state changes a thousand times a second, and this seldom matters
		case <-own:
			continue
		case <-time.After(provisionPause(m.o.Replica.View())):
		case <-ctx.Done():
		}
		select {
		case <-own:
		case <-applied:
		case <-check.C:
		case <-ctx.Done():
			m.wg.Wait()
			return nil
		}
	}
}

// drives tells whether there is a driver for a switch.
func (m *Manager) drives(sw *fsm.Switch, v *fsm.State) bool {
	_, ok := m.o.Drivers.Find(sw.Protocol, v.Level())
	return ok
}

// provisionGap, times the number of switches, is the least time between two looks at the state's links.
const (
	provisionGap     = 10 * time.Millisecond
	provisionGapMost = 200 * time.Millisecond
)

func provisionPause(v *fsm.State) (pause time.Duration) {
	for range v.Switches() {
		pause += provisionGap
	}
	return min(max(pause, provisionGap), provisionGapMost)
}

// provision makes the links what the state wants.
func (m *Manager) provision(ctx context.Context, v *fsm.State) {
	if self, ok := v.Node(m.o.NodeID); (m.o.Boot == "" || ok && self.BootId == m.o.Boot) && !m.catchingUp() {
		if m.current.Load() == nil {
			m.current.Store(new(time.Now()))
			for _, l := range m.all() {
				l.poke()
			}
		}
	}
	seen, ofSwitch := make(map[string]bool), make(map[string][]*fsm.Link)
	for p := range v.Links() {
		ofSwitch[p.Switch] = append(ofSwitch[p.Switch], p)
	}
	for p := range v.Links() {
		sw, ok := v.Switch(p.Switch)
		if !ok || !m.drives(sw, v) {
			continue
		}
		seen[p.Name] = true
		siblings := ofSwitch[p.Switch]
		l := m.link(p.Name)
		if l != nil {
			l.configure(sw, p, siblings)
		} else { // others see it with all that is known of it
			l = newLink(m, p.Name)
			l.configure(sw, p, siblings)
			m.mu.Lock()
			m.links[p.Name] = l
			m.mu.Unlock()
			m.wg.Go(func() { l.run(ctx) })
		}
	}
	for sw := range v.Switches() {
		if endedInRefusal(sw) {
			m.doubtLinks(sw.Name, sw.Epoch)
		}
	}
	for _, l := range m.all() {
		if !seen[l.name] {
			m.mu.Lock()
			delete(m.links, l.name)
			m.mu.Unlock()
			l.want(removed)
		} else {
			l.want(l.wantedUse())
		}
		l.provisionServers(ctx)
	}
}

// wantedUse returns what this node wants of a configured link.
func (l *link) wantedUse() use {
	c := l.config.Load()
	switch {
	case c.isUnused():
		return keepClosed
	case l.m.leads():
		return l.leaderUse()
	case l.cold() || !l.m.reaches(c.sw):
		return keepClosed
	case c.settings.SeparateServers:
		return standBy
	}
	return l.followerUse()
}

// leads tells whether this node leads.
func (m *Manager) leads() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.leaders != nil
}

func (m *Manager) link(name string) *link {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.links[name]
}

func (m *Manager) all() []*link {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.links))
}

// change is closed when a link's connection or the leadership next changes.
func (m *Manager) change() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

func (m *Manager) wake() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.changed)
	m.changed = make(chan struct{})
}

// propose puts a command into the log and logs what went wrong.
func (m *Manager) propose(ctx context.Context, what string, c *fsmpb.Command) (fsm.Result, error) {
	r, err := m.o.Log.Propose(ctx, c)
	var refused *fsm.Refusal
	switch {
	case errors.As(err, &refused):
		m.log.Info("command rejected by the state machine", "command", what, "reason", refused)
	case err != nil && ctx.Err() == nil:
		m.log.Warn("command not committed", "command", what, "error", err)
	}
	return r, err
}

// report tells the log of a link.
func (m *Manager) report(ctx context.Context, r *fsmpb.LinkReport) {
	_, _ = m.propose(ctx, "link report", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}})
}

// sent tells the log that a request may have reached the switch.
func (m *Manager) sent(ctx context.Context, intent, epoch uint64) {
	_, _ = m.propose(ctx, "intent sent", &fsmpb.Command{Kind: &fsmpb.Command_IntentSent{IntentSent: &fsmpb.IntentSent{Intent: intent, Epoch: epoch}}})
}

// resolve tells the log what became of a request.
func (m *Manager) resolve(ctx context.Context, what string, r *fsmpb.IntentResolved) {
	_, _ = m.propose(ctx, what, &fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: r}})
}
