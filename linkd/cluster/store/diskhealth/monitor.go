package diskhealth

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	// surveyEvery is the pause between two surveys of the peers.
	surveyEvery = 250 * time.Millisecond
	// syncLimit is how long Probe waits for the disk.
	syncLimit = time.Second
	// askLimit is how long a survey waits for a peer.
	askLimit = syncLimit + 500*time.Millisecond
)

// Disk is the storage under the node's Raft log.
type Disk interface {
	// Pending returns the age of the oldest call in progress, including Probe, or 0 without one.
	Pending() time.Duration
	// Probe writes and syncs a few bytes.
	Probe() error
}

// Options of a Monitor. All must be set, and no function may wait for the disk or for a commit.
type Options struct {
	Disk Disk
	// Cluster returns the present view, without the peers' reports.
	Cluster func() Cluster
	// Ask requests a peer's report. It returns the zero Report if there is no response.
	Ask func(ctx context.Context, address string) Report
	// Exit ends the process.
	Exit   func(State)
	Logger hclog.Logger
}

// Monitor watches one node's disk.
type Monitor struct {
	o Options
	// probes hands a request to the one goroutine that syncs. It is unbuffered, so a hung disk
	// blocks one thread and accumulates nothing.
	probes chan chan<- error

	mu      sync.Mutex
	meter   meter
	changed chan struct{} // closed and replaced when the state changes
}

// New returns a Monitor, which does nothing until Run.
func New(o Options) *Monitor {
	return &Monitor{o: o, probes: make(chan chan<- error), changed: make(chan struct{})}
}

// State returns the condition of the disk.
func (m *Monitor) State() State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.meter.state
}

// Changed returns a channel that is closed at the next change of State.
func (m *Monitor) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

// Run watches the disk until ctx ends. It then waits for a probe in progress.
func (m *Monitor) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { m.serveProbes(ctx) })
	running.Go(func() { m.judge(ctx) })
	for ; ctx.Err() == nil; clock.Sleep(ctx, sampleEvery) {
		m.sample()
	}
}

// Probe rates a sync that begins after the call.
func (m *Monitor) Probe(ctx context.Context) Sync {
	ctx, cancel := context.WithTimeout(ctx, syncLimit)
	defer cancel()
	began, done := time.Now(), make(chan error, 1)
	select {
	case m.probes <- done:
	case <-ctx.Done():
		return Missing
	}
	select {
	case err := <-done:
		if err != nil {
			return Missing
		}
	case <-ctx.Done():
		return Missing
	}
	if time.Since(began) > promptSync || m.State() != Healthy {
		return Doubtful
	}
	return Prompt
}

func (m *Monitor) serveProbes(ctx context.Context) {
	for {
		select {
		case done := <-m.probes:
			done <- m.o.Disk.Probe()
		case <-ctx.Done():
			return
		}
	}
}

// sample advances the meter. It keeps a disk with recent delays busy, because an idle disk would
// seem to have recovered.
func (m *Monitor) sample() {
	pending := m.o.Disk.Pending()
	m.mu.Lock()
	before, now := m.meter, m.meter.next(pending)
	m.meter = now
	if now.state != before.state {
		close(m.changed)
		m.changed = make(chan struct{})
	}
	m.mu.Unlock()
	if now.score > 0 && pending == 0 {
		select {
		case m.probes <- make(chan error, 1):
		default:
		}
	}
}

// judge handles each period in which the disk is not Healthy, until ctx ends or the node exits.
func (m *Monitor) judge(ctx context.Context) {
	for ctx.Err() == nil {
		changed := m.Changed()
		if m.State() == Healthy {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		state, exit := m.awaitOutcome(ctx)
		if exit {
			m.o.Exit(state)
			return
		}
	}
}

// awaitOutcome surveys the peers until the node must exit, the disk is Healthy, or ctx ends.
//
// Surveys begin while the disk is only Suspect. Peers that share a stall thereby notice it, and do
// not pass for healthy if it ends a moment earlier for them.
func (m *Monitor) awaitOutcome(ctx context.Context) (_ State, exit bool) {
	last, since := stay, time.Now()
	logged := Suspect // the worst state that needs no further log line
	for ; ctx.Err() == nil && m.State() != Healthy; clock.Sleep(ctx, surveyEvery) {
		cluster := m.survey(ctx)
		state := m.State()
		v := decide(state, cluster)
		if v != last {
			last, since = v, time.Now()
		}
		if v.due(time.Since(since)) {
			return state, true
		}
		if state > logged {
			logged = state
			m.o.Logger.Warn("disk is slow or stalled: waiting, because an exit would not help", "state", state.String())
		}
	}
	if logged > Suspect && ctx.Err() == nil {
		m.o.Logger.Info("disk has recovered")
	}
	return m.State(), false
}

// survey returns the cluster with a new report of each peer.
func (m *Monitor) survey(ctx context.Context) Cluster {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	c := m.o.Cluster()
	var asked sync.WaitGroup
	for i := range c.Peers {
		asked.Go(func() { c.Peers[i].Report = m.o.Ask(ctx, c.Peers[i].Address) })
	}
	asked.Wait()
	return c
}
