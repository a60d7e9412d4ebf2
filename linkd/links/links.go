package links

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer"
	"github.com/holdline/holdline/linkd/links/placer/budget"
)

// Manager keeps this node's links.
type Manager struct {
	o           Options
	log         hclog.Logger
	metrics     *metrics
	tunnelEnds  tunnelEnds
	scouts      scouts
	released    released
	budgets     budget.Accounts
	comparisons comparisons
	placer      *placer.Placer
	active      *active.Node
	draining    atomic.Int32 // connections that are read on after leadership was lost
	shared      sync.Map     // driver.Link.Shared

	// current is when the state first became up to date; nil: it is still being read from the Raft log.
	current atomic.Pointer[time.Time]

	mu      sync.Mutex
	links   map[string]*link
	leaders map[string]*switchLeader     // by switch; nil: this node doesn't lead
	plans   map[string]placement.Standby // by switch: the links on which the leader wants this node to stand by
	changed chan struct{}                // closed when a link or the leadership changes
	run     context.Context
	looked  chan struct{} // closed once the state's links are there
	// reloaded wakes checkCredentials, and rationed keepBudgets.
	reloaded, rationed work.Signal
	wg                 work.Tasks
}

// New makes a Manager; it does nothing until Run.
func New(o Options) *Manager {
	none, cancel := context.WithCancel(context.Background())
	cancel() // a leader may come and go before Run
	m := &Manager{
		run: none, reloaded: work.NewSignal(), rationed: work.NewSignal(), looked: make(chan struct{}),
		o: o, log: o.Logger, metrics: newMetrics(o.Metrics, o.Logger),
		links: make(map[string]*link), plans: make(map[string]placement.Standby), changed: make(chan struct{}),
	}
	m.scouts.last = make(map[route]*scout)
	m.budgets.Node, m.budgets.View = o.NodeID, o.Group.View
	m.placer = placer.New(placer.Options{
		NodeID: o.NodeID, Local: localLinks{m}, Peers: o.Peers, Tasks: &m.wg, Logger: m.log,
		Policy: placement.Policy{Nearest: o.Nearest, Site: o.PreferredSite},
	})
	m.active = &active.Node{
		Replica: o.Group, Propose: m.propose, HandOn: m.handOn, Secrets: o.Group, Clock: o.Clock, LogMS: o.Group.NowMS,
		Overloaded: m.placer.Overloaded, LastEvent: m.placer.LastEvent, Release: m.releaseMonitors,
		Tasks: &m.wg, Logger: m.log, Metrics: m.metrics, Mark: o.Timeline.Mark, SkipResync: o.SkipResync,
	}
	if err := o.Metrics.Register(gauges{m}); err != nil {
		m.log.Error("link state metrics not exported", "error", err)
	}
	return m
}

// Run keeps the standby connections that provisioning asks for, until ctx ends.
// It returns when every connection is closed, tunnels too, and every goroutine done.
func (m *Manager) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer m.tunnelEnds.closeAll()
	if m.o.Edge {
		<-ctx.Done()
		return nil
	}
	m.mu.Lock()
	m.run = ctx
	m.mu.Unlock()
	m.wg.Go(func() { m.checkCredentials(ctx) })
	m.wg.Go(func() { m.keepBudgets(ctx) })
	check := time.NewTicker(followCheck)
	defer check.Stop()
	for first := true; ; first = false {
		own, applied := m.change(), m.o.Group.Changed()
		m.provision(ctx, m.o.Group.View())
		if first {
			close(m.looked)
		}
		select { // the state changes a thousand times a second, and this seldom matters
		case <-own:
			continue
		case <-time.After(provisionPause(m.o.Group.View())):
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
func (m *Manager) drives(sw *fsm.Switch) bool {
	_, ok := m.o.Drivers.Find(sw.Protocol)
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

// predatesBoot reports whether a state is from before this process registered. It may then have links that
// have been removed since, or lack a trial's budget.
func (m *Manager) predatesBoot(v *fsm.State) bool {
	self, _ := v.Node(m.o.NodeID)
	return self.GetBootId() != m.o.Boot && m.current.Load() == nil
}

// provision makes the links what the state wants.
func (m *Manager) provision(ctx context.Context, v *fsm.State) {
	if m.current.Load() == nil && !m.predatesBoot(v) && !m.catchingUp() {
		m.current.Store(new(time.Now()))
		for _, l := range m.all() {
			l.wake.Raise()
		}
	}
	seen, ofSwitch := make(map[string]bool), make(map[string][]*fsm.Link)
	for p := range v.Links() {
		ofSwitch[p.Switch] = append(ofSwitch[p.Switch], p)
	}
	for p := range v.Links() {
		sw, ok := v.Switch(p.Switch)
		if !ok || !m.drives(sw) {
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
			m.requireExams(sw.Name, sw.Epoch)
		}
	}
	for _, l := range m.all() {
		if !seen[l.name] {
			m.mu.Lock()
			delete(m.links, l.name)
			m.mu.Unlock()
			l.want(removed)
			l.provisionServers(ctx)
		}
	}
	for l, wanted := range m.wantedUses(v) {
		l.want(wanted)
		l.provisionServers(ctx)
	}
}

// wantedUses returns what this node wants of each configured link, within the budgets of trials.
func (m *Manager) wantedUses(v *fsm.State) map[*link]use {
	uses := make(map[*link]use)
	for _, l := range m.all() {
		uses[l] = l.wantedUse(v)
	}
	for sw := range v.Switches() {
		if budget.Applies(sw) {
			m.ration(sw, uses)
		}
	}
	return uses
}

// wantedUse returns what this node wants of a configured link.
func (l *link) wantedUse(v *fsm.State) use {
	c := l.config.Load()
	switch {
	case c.isUnused():
		return keepClosed
	case l.m.leads():
		return l.leaderUse()
	case l.m.predatesBoot(v) || l.cold() || l.m.requiredTunnel(c.sw) != "":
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

func (m *Manager) linksTo(sw string) []*link {
	return slices.DeleteFunc(m.all(), func(l *link) bool { return l.config.Load().Switch != sw })
}

// connection returns a link's open connection, or nil.
func (m *Manager) connection(link string) *connection {
	if l := m.link(link); l != nil {
		return l.current.Load()
	}
	return nil
}

// connections returns the open connections of all links.
func (m *Manager) connections() (open []*connection) {
	for _, l := range m.all() {
		if c := l.current.Load(); c != nil {
			open = append(open, c)
		}
	}
	return open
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
	r, err := m.o.Group.Propose(ctx, c)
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

// handOn is active.Node.HandOn.
func (m *Manager) handOn(ctx context.Context, c *fsmpb.Command, secret *fsmpb.Secret) {
	const what = "pass a request to the next leader"
	if secret == nil {
		_, _ = m.propose(ctx, what, c)
		return
	}
	if err := m.o.Group.HandOn(ctx, c, secret); err != nil && ctx.Err() == nil {
		m.log.Warn("command not committed", "command", what, "error", err)
	}
}
