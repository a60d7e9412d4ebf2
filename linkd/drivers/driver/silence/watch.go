package silence

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// A Watch checks its connection every idleStep, and every step while a probe is outstanding.
	step     = 100 * time.Millisecond
	idleStep = time.Second
	// writeTime is how long a probe may take from Probed into the socket.
	writeTime = step
)

// Forever is a tolerance with which silence never ends a connection.
const Forever = 100_000 * time.Hour

// ErrSilent ends a connection on which the switch has not responded in time.
var ErrSilent = errors.New("the switch went silent: keepalives unanswered")

// ErrProbeLost ends a connection that delivers messages again after an outage, but not the response to its
// probe. The switch may have dropped events too.
var ErrProbeLost = fmt.Errorf("%w, although it sends events again", ErrSilent)

// Tolerance is how long a driver keeps a silent connection although another one works. The later time counts.
type Tolerance struct{ SinceResponse, SinceProbe time.Duration }

// Watch applies the rule to one connection. It is safe for concurrent use, and only Run waits.
type Watch struct {
	tolerance Tolerance
	noticed   chan struct{}

	mu sync.Mutex
	// socket is zero before Run.
	socket Socket
	// established is false while the connection is being set up, and so has no events to lose.
	established bool
	// heard is the time of the last response, and resumed that of the last one that ended a silence. Both
	// begin with the connection.
	heard, resumed time.Time
	// steadyFrom is the time of the last response that was late enough to have waited out an outage.
	steadyFrom time.Time
	// silentFrom is when the silence before resumed began; zero: there was none.
	silentFrom time.Time
	// lastBefore is the time of the last response before that silence.
	lastBefore time.Time
	// wait is nil unless a probe is outstanding.
	wait *wait
	// roundTrip is the shortest time that a response has taken; 0: unknown.
	roundTrip time.Duration
}

// New returns the Watch of a connection that has just been opened.
func New(t Tolerance) *Watch {
	return &Watch{
		tolerance: t, noticed: make(chan struct{}, 1), heard: time.Now(), resumed: time.Now(), steadyFrom: time.Now(),
	}
}

// Establish ends the set-up, during which only the tolerance applies.
func (w *Watch) Establish() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.established = true
}

// Probed notes that a probe is outstanding.
func (w *Watch) Probed() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wait != nil {
		return
	}
	tolerance := max(w.tolerance.SinceResponse-time.Since(w.heard), w.tolerance.SinceProbe)
	w.wait = &wait{probed: time.Now(), began: time.Now(), tolerance: tolerance, limit: limitFor(w.roundTrip)}
}

// Responded ends the wait for all probes.
func (w *Watch) Responded(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wait.isSilent() {
		w.silentFrom = w.backlogFrom()
		w.lastBefore, w.resumed = w.heard, at
	}
	if w.wait != nil && w.wait.age() >= min(w.roundTrip+inFlight, After) {
		w.steadyFrom = at
	}
	w.heard, w.wait = at, nil
}

// Delivered measures the round trip by the response to a message that was written at some time.
func (w *Watch) Delivered(written time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if took := max(time.Since(written), 1); w.roundTrip == 0 || took < w.roundTrip {
		w.roundTrip = took
	}
}

// Received notes an event that does not count as a response. occurred is its time by this node's clock.
func (w *Watch) Received(occurred time.Time) {
	w.duringWait(func(x *wait) {
		x.lastEvent = x.age()
		if x.mayHaveArrived() && occurred.After(x.arrived) {
			x.overtaken = true
		}
		if x.others != recovered || x.delivery != 0 {
			return
		}
		if queue := w.socket.sendQueue(); queue != unacknowledged {
			x.delivery = x.age()
			x.mayBeOneWay = queue == invisible
		}
	})
}

// OtherResponded takes from a survey how long ago the switch last responded on any connection, and the
// longest State.Steady.
func (w *Watch) OtherResponded(ago, steady time.Duration) {
	w.duringWait(func(x *wait) {
		now := time.Now()
		switch {
		case x.age()-ago <= inFlight:
		case steady > x.age(), x.failsAlone(period{now.Add(-steady), now.Add(-ago)}): // even if there were no surveys, as during an election
			x.others, x.delivery = working, 0
		default:
			x.otherRecovered()
		}
	})
}

// NoneResponds notes that no connection to the switch is known to work.
func (w *Watch) NoneResponds() { w.duringWait((*wait).noneResponds) }

// Scout is the result of a new connection.
type Scout struct {
	Works bool
	// Connected is true if its route has worked, even if it has not.
	Connected bool
	// UnreachableSince is set if it has timed out. From then on, a working route would have brought a response.
	UnreachableSince time.Time
	// OwnRoute is true if it has taken the silent connection's route.
	OwnRoute bool
	// Instance is its State.Instance if it has the same address.
	Instance Instance
}

// Scouted takes a scout's result, and reports whether its route needs another.
//
// A firewall that has forgotten the connection drops its packets, and passes those of new ones. Scouts on the
// connection's own route show that, if they all work while TCP retransmits the probe in vain. They also show
// if the route fails again before that. Once the probe has arrived, a switch that refuses a later scout is no such
// failure. One that lets it time out may have paused, and would not respond on a replacement either.
func (w *Watch) Scouted(s Scout) (again bool) {
	again = !s.Works
	w.duringSilence(func(x *wait) {
		if s.OwnRoute {
			x.noteOwnScout(s.UnreachableSince)
		}
		wasRefused := s.Connected && s.UnreachableSince.IsZero()
		routeStillWorks := wasRefused && s.OwnRoute && x.reopened > 0 && x.mayHaveArrived()
		if !s.Works && !routeStillWorks {
			if s.OwnRoute {
				x.routeFails()
			}
			return
		}
		x.scouted = true
		x.otherRecovered()
		if s.Instance.replaces(w.socket.Instance, w.heard) {
			x.others = restarted
		}
		if s.OwnRoute {
			w.noteArrival(x)
			again = x.routeWorks()
		} else {
			again = x.otherRouteWorks()
		}
	})
	return again
}

// duringSilence ignores a scout that belongs to an earlier wait.
func (w *Watch) duringSilence(change func(*wait)) {
	w.duringWait(func(x *wait) {
		if x.isSilent() {
			change(x)
		}
	})
}

func (w *Watch) duringWait(change func(*wait)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wait != nil {
		change(w.wait)
	}
}

// State describes a connection at one moment.
type State struct {
	// Heard is the time of the last response, and Resumed that of the last one that ended a silence.
	Heard, Resumed time.Time
	// Steady is for how long no probe has been late.
	Steady time.Duration
	// Instance is Socket.Instance.
	Instance Instance
	// Expected is true while the connection may resume with events that no other has.
	Expected bool
	// Silent is the time since Heard if the connection is silent. Otherwise it is zero, and so is the rest.
	Silent time.Duration
	// Holding is true if requests wait until the switch responds.
	Holding bool
	// NeedsScout is true if a new connection should test whether the switch works.
	NeedsScout bool
}

// State returns the zero value for a nil Watch.
func (w *Watch) State() State {
	if w == nil {
		return State{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	s := State{Heard: w.heard, Resumed: w.resumed, Steady: time.Since(w.steadyFrom), Instance: w.socket.Instance}
	s.Expected = w.wait.isExpected()
	if x := w.wait; x.isSilent() {
		s.Silent = time.Since(w.heard)
		s.Holding = !x.mayHaveArrived() || w.socket.TakesProbes()
		s.NeedsScout = x.needsScout()
	}
	return s
}

// IsSilent reports whether a probe has waited for After.
func (w *Watch) IsSilent() bool { return w.State().Silent > 0 }

// Noticed signals one receiver repeatedly while the connection is silent.
func (w *Watch) Noticed() <-chan struct{} { return w.noticed }

// Hold returns how long a request must wait before it is considered again, or 0 if it may be sent.
func (w *Watch) Hold() time.Duration {
	if w.State().Holding {
		return step
	}
	return 0
}

// Run returns why the connection must end, or the error of ctx once that has ended.
func (w *Watch) Run(ctx context.Context, s Socket) error {
	w.mu.Lock()
	w.socket = s
	w.mu.Unlock()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		began, pause := time.Now(), w.nextPause()
		timer.Reset(pause)
		select {
		case <-timer.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if took := time.Since(began); s.Behind() || took > pause+inFlight { // the response may have arrived
			w.duringWait(func(x *wait) { x.began = x.began.Add(min(took, x.age())) })
		}
		if err := w.check(); err != nil {
			return err
		}
	}
}

func (w *Watch) nextPause() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wait == nil {
		return idleStep
	}
	return step
}

func (w *Watch) check() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	x := w.wait
	if x != nil {
		w.noteArrival(x)
	}
	switch {
	case !x.isSilent():
		return nil
	case x.age() >= x.end() && x.delivery > 0 && !x.isBehindBacklog():
		return ErrProbeLost
	case x.age() >= x.end(), x.age() >= x.tolerance && !w.established:
		return ErrSilent
	}
	select {
	case w.noticed <- struct{}{}:
	default:
	}
	return nil
}

// noteArrival gives a socket whose send queue is invisible the benefit of the doubt. The caller holds the lock.
func (w *Watch) noteArrival(x *wait) {
	if !x.mayHaveArrived() && time.Since(x.probed) >= writeTime && w.socket.reachesPeer() {
		x.arrived = time.Now()
	}
}
