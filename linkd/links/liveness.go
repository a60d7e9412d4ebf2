package links

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// A keepalive needs 30 s to find a dead path, because the switch may only be slow. Another link
// that still receives from the switch rules that out. So a link that misses events is probed, and
// is closed if the probe goes unanswered while another link, on any node, hears the switch.
//
// The evidence is counted in surveys instead of time, so a stalled process accuses no link.
const (
	// lag is how much later than another link's a link's copy of an event may arrive.
	lag = 250 * time.Millisecond
	// Surveys in a row until a link is probed, until the active link is closed, and until any other is.
	surveysToProbe        = 2
	surveysToClose        = 4
	surveysToCloseStandby = 8
	// muteAfter is how long a probe may be unanswered before the link is not reported as working.
	muteAfter = 500 * time.Millisecond
	// muteAtMost bounds that time on a slow path: the only round trips known may be those of an outage.
	muteAtMost = 3 * muteAfter
	// rttSamples is how many probes a link's round trip is the minimum of.
	rttSamples = 4
)

var errPathDead = errors.New("the switch does not respond on this link, but does on another")

// vitals is the evidence that a link's connection is alive. The link's lock guards it.
type vitals struct {
	proof    standbyproof.Continuity // never changes, so it may be called without the lock
	sink     *factSink               // receives the connection's events; nil: it has no monitors
	standing time.Time               // since when its hot standby has had monitors; zero: it has not
	limited  bool                    // that standby lacks a monitor that it was refused or has released
	answered time.Time               // the last probe, or the association
	asked    time.Time               // the first probe since then; zero: none
	probing  bool
	rtts     []time.Duration

	established atomic.Bool // see link.established

	checked       time.Time
	behind, muted int // surveys in a row
}

// activity returns when the connection last delivered an event, and anything at all. The caller
// holds the lock.
func (v *vitals) activity() (event, heard time.Time) {
	if v.sink != nil {
		event = v.sink.eventAt()
	}
	if heard = v.answered; event.After(heard) {
		heard = event
	}
	if heard.After(v.asked) {
		v.asked = time.Time{}
	}
	return event, heard
}

// mute reports whether a probe is overdue. The caller holds the lock and has called activity.
func (v *vitals) mute() bool {
	limit := muteAfter
	if len(v.rtts) > 0 {
		limit = min(max(limit, 4*slices.Min(v.rtts)), muteAtMost)
	}
	return !v.asked.IsZero() && time.Since(v.asked) >= limit
}

// probe puts the link in doubt until it receives something. It requests the switch's status, unless a
// request is outstanding.
func (l *link) probe() {
	began := time.Now()
	l.mu.Lock()
	conn, v := l.conn, l.vitals
	if conn == nil || !v.proof.Traits().Probed {
		l.mu.Unlock()
		return
	}
	if v.activity(); v.asked.IsZero() {
		v.asked = began
	}
	outstanding := v.probing
	v.probing = true
	l.mu.Unlock()
	if outstanding {
		return
	}
	l.askStatus(conn, func(answered bool) {
		took := time.Since(began)
		l.m.wg.Go(func() { // a driver's callback must not wait for the link's lock
			l.mu.Lock()
			if v.probing = false; answered {
				v.answered, v.asked = time.Now(), time.Time{}
				v.rtts = append(v.rtts[max(0, len(v.rtts)+1-rttSamples):], max(took, 1))
			}
			l.mu.Unlock()
			if answered {
				v.proof.Probed(began)
			}
		})
	})
}

// compare takes one survey's evidence of what other links have received.
func (l *link) compare(others placement.Activity) {
	now := time.Now()
	limit := surveysToCloseStandby * l.m.patience()
	l.mu.Lock()
	conn, v := l.conn, l.vitals
	if conn == nil || now.Sub(v.checked) < surveyEvery*3/4 {
		l.mu.Unlock()
		return
	}
	v.checked = now
	_, heard := v.activity()
	// A connection whose facts wait for the Raft log may not be read, and proves nothing.
	read := v.sink == nil || !v.sink.backlog()
	v.behind = streak(v.behind, read && v.sink != nil && now.Add(-others.Event).Sub(heard) > lag)
	v.muted = streak(v.muted, read && !v.asked.IsZero() && now.Add(-others.Heard).After(v.asked))
	if l.selected() || l.m.leads() {
		limit = surveysToClose
	}
	dead, probe := v.muted >= limit && v.mute(), v.behind >= surveysToProbe || !v.asked.IsZero()
	l.mu.Unlock()
	switch {
	case dead:
		l.m.wg.Go(func() { l.abandon(conn) })
	case probe:
		l.probe()
	}
}

// abandon closes a connection whose path is dead. An orderly close would wait for the switch's response.
func (l *link) abandon(conn driver.Conn) {
	l.mu.Lock()
	if l.conn == conn {
		l.fault = errPathDead
	}
	l.mu.Unlock()
	if c, ok := conn.(interface{ End(error) }); ok {
		c.End(driver.ErrClosed)
	}
	conn.Close()
}

func streak(n int, goesOn bool) int {
	if goesOn {
		return n + 1
	}
	return 0
}

// path describes the link for a survey. ok is false unless it works.
func (l *link) path(needed bool) (p placement.Path, ok bool) {
	l.mu.Lock()
	v := l.vitals
	if l.conn == nil || l.normal.IsZero() {
		l.mu.Unlock()
		return p, false
	}
	event, heard := v.activity()
	p = placement.Path{Activity: placement.Activity{Event: age(event), Heard: age(heard)}, Tunnelled: l.info.Via != ""}
	if len(v.rtts) > 0 && !v.proof.Traits().CostlyProbes { // a failover's round trips are not typical
		p.RTT = slices.Min(v.rtts)
	}
	if !v.standing.IsZero() {
		p.Standby = l.exam.unbroken(v.standing)
	}
	p.Starting = l.standby != nil && l.standby.complete.IsZero()
	p.Limited, ok = l.standby != nil && v.limited, !v.mute()
	composite := l.composite()
	l.mu.Unlock()
	if composite != nil {
		l.describeServers(composite, &p)
	}
	v.proof.Describe(l.m.o.Replica.View(), &p, needed)
	return p, ok
}

// overlaps notes that the active link works, and last received something heard ago.
func (l *link) overlaps(heard time.Duration) {
	l.mu.Lock()
	v, open, standing := l.vitals, l.conn != nil, time.Time{}
	if l.standby != nil {
		standing = v.standing
	}
	l.mu.Unlock()
	if open {
		v.proof.Overlaps(heard, standing)
	}
}

func age(t time.Time) time.Duration {
	if t.IsZero() {
		return placement.Never
	}
	return time.Since(t)
}

// doubted reports whether a probe of the link is unanswered.
func (l *link) doubted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil {
		return false
	}
	l.vitals.activity()
	return !l.vitals.asked.IsZero()
}

// isMute reports whether the response to a probe of the link is overdue.
func (l *link) isMute() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil {
		return false
	}
	l.vitals.activity()
	return l.vitals.mute()
}

func (l *link) costlyProbes() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conn != nil && l.vitals.proof.Traits().CostlyProbes
}

// probeIfQuiet probes the link unless it has just received something.
func (l *link) probeIfQuiet() {
	if p, _ := l.path(false); p.Heard > lag {
		l.probe()
	}
}
