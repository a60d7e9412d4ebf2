package clients

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Pressure measures a node's lag: how long its commands wait for their commit, or committed entries for
// its Apply. A lagging node reports an overload to its clients, and rejects first reads, then new
// sessions, then requests to the switch. MonitorStarts wait for admission instead. Events and deadlines
// are never rejected; a link is read no further at its limit.
type Pressure struct {
	// ApplyLoad returns how late this node applies entries, and how long one command takes it. Set it
	// before Run; it may be nil.
	ApplyLoad func() (lag, cost time.Duration)
	// RequestLife returns how long a request to the switch may wait. If it is set, such requests wait for
	// late commits that long, up to 10 s. Set it before Run.
	RequestLife func() time.Duration

	admission admission
	stopped   atomic.Bool // Run has ended: a shutdown does not wait for the lag

	oldest func() time.Duration
	known  func() bool

	mu      sync.Mutex
	waited  time.Duration
	behind  time.Duration // the lag of Apply alone
	level   Level
	calm    time.Time // since when little waits; zero: it does
	changed chan struct{}

	overload Overload
}

// Level is what clients are told.
type Level int

// The levels: the status values of ECMA-269 12.2.28.
const (
	NoOverload Level = iota
	OverloadImminent
	OverloadReached
)

// What waits so long for the log makes a level, and has things refused.
const (
	imminentAfter    = 250 * time.Millisecond
	reachedAfter     = time.Second // and reads are refused
	noSessionsAfter  = 2 * time.Second
	noRequestsAfter  = 4 * time.Second
	hopelessAfter    = 10 * time.Second // a leader that exits for its disk has usually done so
	relievedFor      = time.Second      // below imminentAfter
	pressureMeasured = 50 * time.Millisecond
)

// NewPressure makes the gauge. oldest is for how long the oldest thing has waited
// that is not in the log; known tells whether there is a leader: without one
// everything waits, and that is no overload.
func NewPressure(oldest func() time.Duration, known func() bool) *Pressure {
	return &Pressure{oldest: oldest, known: known, changed: make(chan struct{})}
}

// Run measures until ctx ends.
func (p *Pressure) Run(ctx context.Context) {
	tick := time.NewTicker(pressureMeasured)
	defer tick.Stop()
	var led time.Time // since when there is a leader; zero: there is none
	for {
		now := time.Now()
		switch {
		case !p.known():
			led = time.Time{}
		case led.IsZero():
			led = now
		}
		var commit, apply, cost time.Duration
		if !led.IsZero() {
			commit = min(p.oldest(), now.Sub(led))
		}
		if p.ApplyLoad != nil {
			apply, cost = p.ApplyLoad()
		}
		p.admission.setCost(cost)
		p.note(commit, apply, now)
		select {
		case <-tick.C:
		case <-ctx.Done():
			p.stopped.Store(true)
			return
		}
	}
}

func (p *Pressure) note(commit, apply time.Duration, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	waited := max(commit, apply)
	p.waited = waited
	p.behind = apply
	level := p.level
	switch {
	case waited >= reachedAfter:
		level = OverloadReached
		p.overload = Overload{Cause: SlowCommit, Lag: max(p.overload.Lag, waited)}
		if apply >= commit/2 { // the leader's commands also wait for its Apply
			p.overload.Cause = SlowApply
		}
	case waited >= imminentAfter:
		level = max(level, OverloadImminent)
	}
	switch {
	case waited >= imminentAfter:
		p.calm = time.Time{}
	case p.calm.IsZero():
		p.calm = now
	case now.Sub(p.calm) >= relievedFor:
		level, p.overload = NoOverload, Overload{}
	}
	if level != p.level {
		p.level = level
		close(p.changed)
		p.changed = make(chan struct{})
	}
}

// Level is what clients are told now.
func (p *Pressure) Level() Level {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.level
}

// Changed is closed when the level next changes.
func (p *Pressure) Changed() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Work is what a client can be refused under pressure.
type Work int

// The kinds of work, in the order in which they are refused.
const (
	Reading   Work = iota // of what the state holds, or the switch is asked for
	Attaching             // a session that isn't attached
	Asking                // something of the switch
)

// Refuses tells whether it is time to refuse a kind of work.
func (p *Pressure) Refuses(w Work) bool {
	switch w {
	case Reading:
		return p.lag() >= reachedAfter
	case Attaching:
		return p.lag() >= noSessionsAfter
	}
	return p.refusesRequests()
}

// refusesRequests lets requests wait for late commits while they can still succeed. A leader with a slow
// disk needs seconds to decide on its exit, and its successor then commits them at once.
func (p *Pressure) refusesRequests() bool {
	p.mu.Lock()
	waited, behind := p.waited, p.behind
	p.mu.Unlock()
	switch {
	case waited < noRequestsAfter:
		return false
	case behind >= noRequestsAfter, p.RequestLife == nil:
		return true
	}
	return waited >= min(p.RequestLife(), hopelessAfter)
}

func (p *Pressure) lag() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.waited
}
