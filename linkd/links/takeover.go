package links

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// HandingOver is the reason of the LinkReport by which an old leader says that it
// goes on reading its link until that is claimed. Other releases compare it: it never changes.
const HandingOver = "handing over: read until another leader claims it"

var errBehind = errors.New("the link's earlier events could not be committed in time")

// takeOver claims the link for this term and starts its epoch. Where a living
// old leader still reads the switch, the monitors come up first. The switch is
// asked for its status again: it may have told an overload, or its end, to the
// link that was driven and to no other.
func (a *activeLink) takeOver(ctx context.Context) error {
	if err := a.resume(ctx); err != nil {
		return err
	}
	v := a.m.o.Replica.View()
	sw, ok := v.Switch(a.sw)
	if !ok {
		return fmt.Errorf("switch %s is no longer configured", a.sw)
	}
	reader := ""             // the node that may read the old epoch's connection
	all := a.leader.complete // that the old epoch's connection was read until the claim, or its end
	if old, ok := v.Link(sw.Link); ok && old.Up && old.Epoch == sw.Epoch && sw.Epoch != 0 {
		reader = old.Node
		if a.before == nil && a.proof.NeedsOverlap() && a.m.mayRead(old) {
			if !a.reading && a.proof.Traits().OwnMonitors { // else it stood by hot, or its driver keeps the events
				a.proof.Start(a.sink.ctx, false)
				a.read()
			}
			var err error
			if all, err = a.overlap(ctx, old); err != nil {
				return err
			}
		}
	}
	a.proof.Prepare(a.previous(a.m.o.Replica.View(), all))
	if err := a.consult(ctx, all); err != nil {
		return err
	}
	before := a.m.o.Replica.View() // monitors may have started or ended during the overlap
	previous := a.previous(before, all)
	claim, err := a.m.propose(ctx, "claim link", &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{
		Switch: a.sw, Link: a.link.name, Node: a.m.o.NodeID, Term: a.leader.term,
	}}})
	if err != nil {
		return fmt.Errorf("make link %s the active link: %w", a.link.name, err)
	}
	a.epoch, a.leader.complete = claim.ID, false
	a.inheritResumed(v, sw, claim.Replaced)
	gaps := a.sink.open(a.epoch, before, previous, &fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: a.conn.Status()}}}, unappliedFacts)
	a.read() // not before: what a driver kept may be more than the sink keeps
	a.m.o.Mark(failover.Claimed, a.sw)
	a.claimed = a.sink.Last()
	a.fence()
	a.monitors.retryNow()
	if sw.Epoch == 0 || a.sink.resumed != nil {
		gaps = 0
	}
	if a.m.o.Gaps != nil {
		a.m.o.Gaps(a.sw, gaps)
	}
	a.log.Info("link claimed", "epoch", a.epoch, "term", a.leader.term, "before", sw.Epoch, "of", reader, "devices_with_gap", gaps)
	return nil
}

// previous describes the previous active link in state v.
func (a *activeLink) previous(v *fsm.State, complete bool) standbyproof.Claim {
	sw, _ := v.Switch(a.sw)
	old, _ := v.Link(sw.GetLink())
	return standbyproof.Claim{Resumed: a.before != nil, HandedOver: a.handedOver, StillRead: old.GetUp() && a.m.mayRead(old), Complete: complete}
}

// inheritResumed keeps the monitors and call IDs of a connection that this node also drove in the
// epoch that the claim has replaced. v and sw are from before the claim, so they may lack a late claim
// of a former leader.
func (a *activeLink) inheritResumed(v *fsm.State, sw *fsm.Switch, replaced uint64) {
	if a.before != nil && a.before.epoch == replaced && v.Level() >= fsm.LevelInheritance {
		a.sink.resumed = &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), NameEpoch: fsm.NameEpoch(sw)}}}
	}
}

// consult lets the placement policy move leadership before a claim that could lose events, which
// another node's hot standby may have. After the claim they would belong to an old epoch.
func (a *activeLink) consult(ctx context.Context, complete bool) error {
	p, v := a.m.placer.Load(), a.m.o.Replica.View()
	sw, _ := v.Switch(a.sw)
	if p == nil || sw.GetEpoch() == 0 || a.settings.Standby != Hot {
		return nil
	}
	if own, _ := a.link.path(true); !a.proof.MayLose(v, a.previous(v, complete), own) {
		return nil
	}
	if err := p.consult(ctx, sw, a.handedOver); err != nil {
		return err
	}
	return a.conn.Err()
}

// resume prepares to drive on a connection that this node drove in an earlier
// term: its facts stay here from now on, and those before go into the log, in
// their epoch. Then nothing is lost and nothing doubled.
func (a *activeLink) resume(ctx context.Context) error {
	if a.before == nil {
		return nil
	}
	a.read()
	a.conn.Resume()
	defer a.before.close()
	if !a.before.flush(ctx) {
		return errBehind
	}
	return nil
}

// read has the sink take what the connection brings, once. When more came than it
// keeps, the connection stands still until the claim, and takes no second call.
func (a *activeLink) read() {
	if !a.reading {
		a.reading = true
		a.conn.Lead(a.sink)
	}
}

// fence requests the switch's status, which may have changed while no link was active. Clients
// receive no status before the response, and no snapshot is requested: it must come after every
// event that a device with a gap may mistake for a copy.
func (a *activeLink) fence() {
	a.conn.AskStatus(func() {
		a.proof.Fence()
		last := a.sink.Last()
		a.post(func() { a.fenced, a.claimed, a.monitors.answered = true, last, time.Now() })
	})
}

// uncoveredWait replaces handoverWait if this node's hot standby is too young to replace the old
// leader's events. It covers the replacement of a silent connection between the two nodes.
const uncoveredWait = time.Second

// lifeGap is how often the old leader's node is asked for a sign of life.
const lifeGap = 50 * time.Millisecond

// overlap starts the monitors while the old leader still reads, if it does, and
// returns when it is time to claim. all says that the old one offered to be read until then. It
// sets handedOver if that offer is current and its node was alive after the last monitor came up.
func (a *activeLink) overlap(ctx context.Context, old *fsm.Link) (all bool, err error) {
	// The claim makes the old leader close its link, so this one must be known to work.
	if err := a.link.confirm(ctx, a.conn, a.settings.ConnectTimeout); err != nil {
		return false, err
	}
	if a.m.o.Unheard != nil && a.m.o.Unheard(old.Node) {
		return false, nil
	}
	life := crash.Alive   // of the old leader's node, as long as nothing else is known
	var checked time.Time // when the probe began that life comes from
	asking, stop := context.WithCancel(ctx)
	var asked sync.WaitGroup
	defer asked.Wait()
	defer stop()
	asked.Go(func() {
		for old.Node != a.m.o.NodeID && asking.Err() == nil {
			sent := time.Now()
			now := a.m.o.Vital(asking, old.Node)
			a.post(func() { life, checked = now, sent })
			clock.Sleep(asking, lifeGap)
		}
	})
	began := time.Now()
	var up time.Time // when the last monitor came up; zero: some are missing
	handingOver, wait := false, handoverWait
	if own, _ := a.link.path(false); a.settings.Standby == Hot && own.Standby < standbyproof.Trusted {
		wait = uncoveredWait
	}
	for {
		changed := a.m.o.Replica.Changed()
		v := a.m.o.Replica.View()
		a.runPosted()
		l, ok := v.Link(old.Name)
		if !ok || l.Epoch != old.Epoch || !l.Up || !a.m.mayRead(l) || life == crash.Ended {
			return handingOver, nil // nobody reads any more
		}
		handingOver = handingOver || l.Reason == HandingOver
		if !handingOver && life == crash.Silent {
			return false, nil // no word of it will come
		}
		due := began.Add(wait)
		if started := !a.proof.Traits().OwnMonitors || a.monitors.startAll(v); handingOver {
			due = due.Add(handoverTimeout)
			if started && up.IsZero() {
				up = time.Now()
			}
			if !up.IsZero() {
				due = a.settledAt(up, due)
			}
		}
		timeout := time.After(time.Until(due))
		switch {
		case time.Now().Before(due):
		case !up.IsZero() && old.Node != a.m.o.NodeID && checked.Before(up):
			timeout = nil // the probe has a timeout of its own
		default:
			// An offer to an earlier leader proves nothing: its node may have restarted since.
			a.handedOver = !up.IsZero() && life == crash.Alive && a.leader.term <= old.Term+1
			return handingOver, nil
		}
		select {
		case <-changed:
		case <-a.wake:
		case <-timeout:
		case <-a.sink.overflow:
			return handingOver, nil
		case <-a.conn.Done():
			return false, a.conn.Err()
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

// maxSettle bounds the wait for an old leader that is behind, in times of the
// time to settle.
const maxSettle = 10

// settledAt is when to claim, by limit, given since when all monitors are up. Only the old leader has
// the events from before that, so the claim waits until the proof finds them in the Raft log.
func (a *activeLink) settledAt(up, limit time.Time) time.Time {
	now := time.Now()
	due := up.Add(standbyproof.Settle)
	if !now.Before(due) && now.Before(up.Add(maxSettle*standbyproof.Settle+a.settings.MonitorLag)) && a.proof.Unsettled() {
		due = now.Add(10 * time.Millisecond)
	}
	if limit.Before(due) {
		return limit
	}
	return due
}

// mayRead tells whether the node that claimed a link may still read it: its
// process is not known to be dead, and it is not this one, which would know.
func (m *Manager) mayRead(claimed *fsm.Link) bool {
	if claimed.Node != m.o.NodeID {
		return !m.o.Ended(claimed.Node)
	}
	l := m.link(claimed.Name)
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conn != nil && l.driven && l.info.Epoch == claimed.Epoch
}
