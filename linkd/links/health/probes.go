package health

import (
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

const (
	// eventLag is how much later than another link's a link's copy of an event may arrive.
	eventLag = 250 * time.Millisecond
	// surveysToProbe is in how many surveys in a row a link must lag before it is probed.
	surveysToProbe = 2

	// A probe is Late after lateAfter, and Overdue after overdueAfter or four round trips. overdueAtMost
	// bounds the latter, because the only round trips known may be those of an outage.
	lateAfter     = 200 * time.Millisecond
	overdueAfter  = 500 * time.Millisecond
	overdueAtMost = 3 * overdueAfter

	// rttSamples is how many probes a link's round trip is the minimum of.
	rttSamples = 4
)

// Events shows the arrival of a connection's events. Its methods never wait.
type Events interface {
	// LastEvent returns when the last one arrived; zero: none has.
	LastEvent() time.Time
	// Backlogged reports whether the connection is not being read, because its facts wait for the Raft log.
	Backlogged() bool
}

// Probes finds out whether a connection's path is alive.
//
// A keepalive needs 30 s for that, because the switch may only be slow. Another link that still receives
// from the switch rules that out. So a link that misses events is probed, and is dead if the probe gets
// no response while another link does. The evidence is counted in surveys instead of time, so a stalled
// process accuses no link.
type Probes struct {
	o Options

	mu     sync.Mutex
	events Events // nil: no sink receives the connection's events
	// answered is the time of the last response to a probe, or else of the association.
	answered time.Time
	// asked is the time of the first probe since the connection last received anything; zero: there is none.
	asked time.Time
	// outstanding is true until the last request has its response, or has timed out.
	outstanding bool
	rtts        []time.Duration

	// compared is the time of the last survey that counted.
	compared time.Time
	// The surveys in a row in which the connection lagged, and in which only other links responded.
	lagging, unanswered int
	// behindSince is since when a standby without a sink has lacked an event; zero: it lacks none.
	behindSince time.Time
}

func newProbes(o Options) *Probes {
	return &Probes{o: o, answered: time.Now()}
}

// Watch takes the arrival of events from a new sink; nil: there is none any more.
func (p *Probes) Watch(events Events) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = events
}

// activity returns when the connection last received an event, and anything at all. It clears asked if
// that was later. The caller holds the lock.
func (p *Probes) activity(keepalives silence.State) (event, heard time.Time) {
	if p.events != nil {
		event = p.events.LastEvent()
	}
	heard = latest(p.answered, event, keepalives.Resumed)
	if heard.After(p.asked) {
		p.asked = time.Time{}
	}
	return event, heard
}

// state is Status.Probe. The caller holds the lock, and has called activity.
func (p *Probes) state() Probe {
	switch waited := time.Since(p.asked); {
	case p.asked.IsZero():
		return Answered
	case waited >= min(max(overdueAfter, 4*p.rtt()), overdueAtMost):
		return Overdue
	case waited >= lateAfter:
		return Late
	}
	return Pending
}

// rtt returns the shortest recent round trip, or 0. The caller holds the lock.
func (p *Probes) rtt() time.Duration {
	if len(p.rtts) == 0 {
		return 0
	}
	return slices.Min(p.rtts)
}

func (p *Probes) describe(s *Status) {
	keepalives := p.o.Owner.Silence()
	p.mu.Lock()
	defer p.mu.Unlock()
	event, heard := p.activity(keepalives)
	s.Probe, s.Quiet, s.Silent = p.state(), age(heard), keepalives.Silent > 0
	s.Path.Activity = placement.Activity{Event: age(event), Heard: age(latest(heard, keepalives.Heard)), Steady: keepalives.Steady}
	if !p.o.Proof.Traits().CostlyProbes { // those are sent in a failover, whose round trips are not typical
		s.Path.RTT = p.rtt()
	}
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func age(t time.Time) time.Duration {
	if t.IsZero() {
		return placement.Never
	}
	return time.Since(t)
}

// Send makes the probe Pending until the connection receives something. It requests the switch's status,
// unless such a request is outstanding.
func (p *Probes) Send() {
	if !p.o.Proof.Traits().Probed {
		return
	}
	sent, keepalives := time.Now(), p.o.Owner.Silence()
	p.mu.Lock()
	p.activity(keepalives)
	if p.asked.IsZero() {
		p.asked = sent
	}
	outstanding := p.outstanding
	p.outstanding = true
	p.mu.Unlock()
	if !outstanding {
		p.RequestStatus(func(responded bool) { p.finish(sent, responded) })
	}
}

func (p *Probes) finish(sent time.Time, responded bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outstanding = false
	if !responded {
		return
	}
	p.answered, p.asked = time.Now(), time.Time{}
	p.rtts = append(p.rtts, max(time.Since(sent), 1))
	p.rtts = p.rtts[max(0, len(p.rtts)-rttSamples):]
}

// RequestStatus requests the switch's status without putting the connection in doubt. It calls f in the
// place of the response, or when none can be expected any more.
func (p *Probes) RequestStatus(f func(responded bool)) {
	timeout, sent := p.o.Owner.Settings().RequestTimeout, time.Now()
	p.o.Conn.RequestStatus(func() { f(time.Since(sent) < timeout && p.o.Conn.Err() == nil) })
}

// Compare takes one survey's evidence of what other links have received, and sends a probe if one is
// due. The path is dead if only other links have responded in so many surveys in a row, unless it is
// expected to resume after an outage of all links.
func (p *Probes) Compare(others placement.Activity, surveys int) (dead bool) {
	dead, suspect := p.count(others, surveys)
	if p.keeperLags(others) && p.o.Proof.Continues(p.o.Owner.View()) { // otherwise it may be another server
		suspect = true
	}
	if suspect && !dead {
		p.Send()
	}
	return dead
}

// keeperLags reports whether a standby without a sink has received nothing for long, although its server has
// sent events on another link. Its probes are costly, and come back as events.
func (p *Probes) keeperLags(others placement.Activity) bool {
	abilities := p.o.Conn.Capabilities()
	p.mu.Lock()
	hasSink, answered := p.events != nil, p.answered
	p.mu.Unlock()
	if hasSink || abilities.Arrivals == nil {
		return false
	}
	silence := min(age(abilities.Arrivals.Last()), age(answered))
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case silence <= others.Event+eventLag:
		p.behindSince = time.Time{}
	case p.behindSince.IsZero():
		p.behindSince = time.Now()
	case time.Since(p.behindSince) >= standbyproof.Trusted:
		p.behindSince = time.Time{}
		return true
	}
	return false
}

func (p *Probes) count(others placement.Activity, surveys int) (dead, suspect bool) {
	now, keepalives := time.Now(), p.o.Owner.Silence()
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.compared) < placement.SurveyEvery*3/4 {
		return false, false
	}
	p.compared = now
	_, heard := p.activity(keepalives)
	state := p.state()
	lags := p.events != nil && now.Add(-others.Event).Sub(heard) > eventLag
	othersRespond := state != Answered && now.Add(-others.Heard).After(p.asked)
	// A connection that is not being read proves nothing.
	read := p.events == nil || !p.events.Backlogged()
	p.lagging = streak(p.lagging, read && lags)
	p.unanswered = streak(p.unanswered, read && othersRespond)
	dead = p.unanswered >= surveys && state == Overdue && !keepalives.Expected
	suspect = p.lagging >= surveysToProbe || state != Answered
	return dead, suspect
}

func streak(n int, continues bool) int {
	if continues {
		return n + 1
	}
	return 0
}
