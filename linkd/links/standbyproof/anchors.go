package standbyproof

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// anchors is the proof for a switch whose events have no IDs. Package anchor pairs the events of the
// connection's own monitors with those in the Raft log, and rounds.go sends its probes.
type anchors struct {
	link Link
	// suspected is false unless the buffer has been found eventless. It spares an election the lock.
	suspected atomic.Bool

	mu         sync.Mutex
	buffer     *anchor.Buffer // nil: no other connection's events can be copies of this one's
	stop       context.CancelFunc
	hot        bool
	claimed    bool
	mismatches uint64 // of buffer, at the last Sweep
	lags       lagMeter
	// lagReportedAt is when this connection last reported a measured lag.
	lagReportedAt time.Time
	// omissions are those of a hot standby. omitted is raised while it has any.
	omissions anchor.Omissions
	omitted   work.Signal
}

// Trusted is the age from which a hot standby has received all that an active link can still bring.
const Trusted = anchor.MaxLag

func newAnchors(l Link) *anchors {
	return &anchors{link: l, stop: func() {}, omitted: work.NewSignal()}
}

// beforeClaim runs f under the lock, if there is a buffer and the link has not been claimed.
func (a *anchors) beforeClaim(f func(*anchor.Buffer)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer != nil && !a.claimed {
		f(a.buffer)
	}
}

func (*anchors) Traits() Traits { return Traits{OwnMonitors: true, Probed: true} }

func (a *anchors) Describe(v *fsm.State, p *placement.Path, needed bool) {
	if needed {
		a.beforeClaim(func(b *anchor.Buffer) {
			p.Uncommitted, p.Gap = age(b.Oldest()), !b.Covers(v)
			p.Proven = !p.Gap && a.canProve(v)
		})
	}
}

func (a *anchors) Continues(v *fsm.State) (proven bool) {
	a.beforeClaim(func(b *anchor.Buffer) { proven = a.canProve(v) && b.Covers(v) })
	return proven
}

// canProve reports whether a buffer that covers every device is a proof.
func (a *anchors) canProve(v *fsm.State) bool {
	return v.Demand(a.link.Switch).Count > 0
}

func (a *anchors) Covered(v *fsm.State) (devices int, ok bool) {
	a.beforeClaim(func(b *anchor.Buffer) {
		if ok = b.Monitors("") || v.Census(a.link.Switch).Monitored == 0; ok {
			devices, _ = b.Coverage(v)
		}
	})
	return devices, ok
}

func (a *anchors) Start(ctx context.Context, hot bool) {
	reportsOmissions := hot && a.link.Reporter != nil
	unwatch := a.link.Watch(a.commit)
	standing, stop := context.WithCancel(ctx)
	a.link.Go(func() {
		defer unwatch()
		if reportsOmissions {
			a.watchOmissions(standing)
		}
		<-standing.Done()
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.stop, a.hot = stop, hot
	v := a.link.View()
	sw, _ := v.Switch(a.link.Switch)
	a.buffer, a.mismatches = anchor.New(sw, a.link.Name, a.link.Limit, a.link.lag(v)), 0
	a.buffer.Record = a.link.Record
	if reportsOmissions {
		a.omissions = anchor.NewOmissions(sw)
		a.buffer.Omissions = &a.omissions
	}
	a.link.Go(func() { a.runRounds(standing) })
}

// commit takes an applied fact.
func (a *anchors) commit(f *fsmpb.Fact) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.omissions.Commit(f)
	if a.buffer != nil && !a.claimed {
		a.buffer.Commit(f)
		a.wakeIfOmitted()
	}
}

// Keep takes a fact even if the buffer is full, because a reader that waits would block the requests
// that precede the claim.
func (a *anchors) Keep(f *fsmpb.Fact) (kept, full bool) {
	a.beforeClaim(func(b *anchor.Buffer) {
		if kept, full = true, b.Full(); full && a.hot {
			b.Forget()
			full = false
		}
		b.Add(f)
		a.wakeIfOmitted()
	})
	return kept, full
}

func (a *anchors) KeepUnread(u driver.RawEvent) (kept bool) {
	a.beforeClaim(func(b *anchor.Buffer) {
		kept = !b.Full() && b.AddUnread(u)
		a.wakeIfOmitted()
	})
	return kept
}

func (a *anchors) Unheard(before time.Time) (n int) {
	a.beforeClaim(func(b *anchor.Buffer) { n = b.Unheard(before) })
	return n
}

func (a *anchors) Sweep(v *fsm.State) (mismatches uint64) {
	a.beforeClaim(func(b *anchor.Buffer) {
		b.Sweep(v)
		mismatches, a.mismatches = b.Mismatches()-a.mismatches, b.Mismatches()
	})
	if mismatches > 0 {
		a.noteOwnOmission(v)
	}
	a.reportDelay(v)
	return mismatches
}

func (*anchors) NeedsOverlap() bool { return true }

func (a *anchors) Unsettled() (unsettled bool) {
	a.beforeClaim(func(b *anchor.Buffer) { unsettled = b.Unsettled() })
	return unsettled
}

// MayLose is true for a device without an anchor, whatever the previous leader has offered.
func (*anchors) MayLose(_ *fsm.State, c Claim, own placement.Path) bool {
	if own.Gap {
		return !c.Resumed
	}
	return !own.Proven && !c.seamless() && own.Standby < Trusted
}

// Open keeps the copies that an earlier epoch had yet to skip: a monitor can lag by more than a term lasts.
func (a *anchors) Open(before *fsm.State, _ Claim) (o Opening) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer == nil || a.claimed {
		o.Gaps = wantedMonitors(before, a.link.Switch)
	} else {
		_, o.Gaps = a.buffer.Coverage(before)
		o.Inheritance, o.Backlog = a.inherit()
	}
	a.claimed = true
	a.stop()
	return o
}

// wantedMonitors counts the monitors that run in state v and that a client wants.
func wantedMonitors(v *fsm.State, name string) (n int) {
	sw, _ := v.Switch(name)
	for d := range v.MonitoredIn(name, fsm.MonitorEpoch(sw)) {
		if v.Wanted(d) {
			n++
		}
	}
	return n
}

func (a *anchors) Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if lags := a.lags.observe(f.GetCall()); lags {
		a.reportLag(a.link.View(), a.lags.last.Lag)
	}
	if a.buffer != nil && a.buffer.Drained() {
		a.buffer = nil
	}
	if a.buffer == nil {
		return nil, f
	}
	device, call := evidence.Device(f), f.GetCall().GetSubject().GetCall()
	_, paired := a.buffer.Theirs(call)
	switch a.buffer.Judge(f) {
	case anchor.Skip:
		if paired != "" {
			return nil, nil
		}
		return a.inheritLate(device, call), nil
	case anchor.CommitAfterGap:
		return driver.ResyncFact(device, mismatched), f
	}
	return nil, f
}

// mismatched is the reason of a gap that follows from a difference between the two connections.
const mismatched = "the hot standby's events did not match the Raft log"

func (a *anchors) Fence() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer != nil {
		a.buffer.Fence()
	}
}
