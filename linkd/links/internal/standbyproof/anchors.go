package standbyproof

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/internal/evidence"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/work"
)

// anchors is the proof for a switch whose events have no IDs. Package anchor pairs the events of the
// connection's own monitors with those in the Raft log, and rounds.go sends its probes.
type anchors struct {
	link Link
	// suspected is false unless the buffer has been found eventless. It spares an election the lock.
	suspected atomic.Bool

	mu         sync.Mutex
	buffer     buffer          // nil: no other connection's events can be copies of this one's
	anchored   *anchor.Buffer  // buffer, unless that is a mirror
	standing   context.Context // from Start to the claim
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

// buffer holds a connection's facts while another connection is active. *anchor.Buffer documents
// the methods.
type buffer interface {
	Add(*fsmpb.Fact)
	AddUnread(driver.Unread) bool
	Commit(*fsmpb.Fact)
	Full() bool
	Forget()
	Sweep(*fsm.State)

	Coverage(*fsm.State) (covered, gaps int)
	Covers(*fsm.State) bool
	Mismatches() uint64
	Oldest() time.Time
	Unheard(before time.Time) int
	Unsettled() bool

	Inherit(*fsm.State, *fsm.Switch) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact)
	Monitors(device string) bool
	Name(device string, theirs *fsmpb.CallName) string
	Theirs(own string) (link, call string)

	Judge(*fsmpb.Fact) anchor.Verdict
	Fence()
	Drained() bool
}

// Trusted is the age from which a hot standby has received all that an active link can still bring.
const Trusted = anchor.MaxLag

func newAnchors(l Link) *anchors {
	return &anchors{link: l, stop: func() {}, omitted: work.NewSignal()}
}

// beforeClaim runs f under the lock, if there is a buffer and the link has not been claimed.
func (a *anchors) beforeClaim(f func(buffer)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.buffer != nil && !a.claimed {
		f(a.buffer)
	}
}

func (*anchors) Traits() Traits { return Traits{OwnMonitors: true, Probed: true} }

func (a *anchors) Describe(v *fsm.State, p *placement.Path, needed bool) {
	if needed {
		a.beforeClaim(func(b buffer) {
			p.Uncommitted, p.Gap = age(b.Oldest()), !b.Covers(v)
			p.Proven = !p.Gap && a.canProve(v)
		})
	}
}

func (a *anchors) Continues(v *fsm.State) (proven bool) {
	a.beforeClaim(func(b buffer) { proven = a.canProve(v) && b.Covers(v) })
	return proven
}

// canProve reports whether a buffer that covers every device is a proof. The caller holds mu.
func (a *anchors) canProve(v *fsm.State) bool {
	return a.anchored != nil && v.Demand(a.link.Switch).Count > 0
}

func (a *anchors) Covered(v *fsm.State) (devices int, ok bool) {
	a.beforeClaim(func(b buffer) {
		if ok = b.Monitors("") || v.Census(a.link.Switch).Monitored == 0; ok {
			devices, _ = b.Coverage(v)
		}
	})
	return devices, ok
}

func (a *anchors) Start(ctx context.Context, hot bool) { a.start(ctx, hot, a.startAnchoring) }

// start watches the Raft log for the buffer that begin makes under the lock.
func (a *anchors) start(ctx context.Context, hot bool, begin func(*fsm.State)) {
	unwatch := a.link.Watch(a.commit)
	standing, stop := context.WithCancel(ctx)
	a.link.Go(func() {
		defer unwatch()
		if hot && a.link.Reporter != nil {
			a.watchOmissions(standing)
		}
		<-standing.Done()
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.standing, a.stop, a.hot = standing, stop, hot
	begin(a.link.View())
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

// startAnchoring makes a new buffer and runs its rounds. The caller holds mu.
func (a *anchors) startAnchoring(v *fsm.State) {
	sw, _ := v.Switch(a.link.Switch)
	a.anchored = anchor.New(sw, a.link.Name, a.link.Limit, a.link.lag(v))
	a.anchored.Record = a.link.Record
	if a.hot && a.link.Reporter != nil {
		a.omissions = anchor.NewOmissions(sw)
		a.anchored.Omissions = &a.omissions
	}
	a.buffer, a.mismatches = a.anchored, 0
	a.link.Go(func() { a.runRounds(a.standing) })
}

// Keep takes a fact even if the buffer is full, because a reader that waits would block the requests
// that precede the claim.
func (a *anchors) Keep(f *fsmpb.Fact) (kept, full bool) {
	a.beforeClaim(func(b buffer) {
		if kept, full = true, b.Full(); full && a.hot {
			b.Forget()
			full = false
		}
		b.Add(f)
		a.wakeIfOmitted()
	})
	return kept, full
}

func (a *anchors) KeepUnread(u driver.Unread) (kept bool) {
	a.beforeClaim(func(b buffer) {
		kept = !b.Full() && b.AddUnread(u)
		a.wakeIfOmitted()
	})
	return kept
}

func (*anchors) Probed(time.Time)                  {}
func (*anchors) Overlaps(time.Duration, time.Time) {}

func (a *anchors) Unheard(before time.Time) (n int) {
	a.beforeClaim(func(b buffer) { n = b.Unheard(before) })
	return n
}

func (a *anchors) Sweep(v *fsm.State) (mismatches uint64) {
	a.beforeClaim(func(b buffer) {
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
	a.beforeClaim(func(b buffer) { unsettled = b.Unsettled() })
	return unsettled
}

func (*anchors) Prepare(Claim) {}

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
		a.buffer, a.anchored = nil, nil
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
		return driver.LostFact(device, mismatched), f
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
