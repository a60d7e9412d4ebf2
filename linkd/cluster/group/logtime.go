package group

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// Log time stands still while the cluster is down, and never goes back. One node's wall
// clock therefore never sets it: it starts from, and catches up with, the time on which a
// majority of the voters agrees.
const (
	maxLag       = 10 * time.Second // of log time behind the majority's clocks
	catchUpEvery = 10 * time.Second
	foundingWait = 2 * time.Second
)

// setLogTime prepares log time before a new leader starts its duties.
func (g *Group) setLogTime(ctx context.Context, term uint64) {
	if !g.logClock.Anchored() { // the log is empty
		g.logClock.Observe(g.foundingTime(ctx).UnixMilli())
	}
	var agreed time.Time
	if g.lags(g.o.Clock.Now()) || g.clockInDoubt() { // otherwise a failover does not wait for the other clocks
		agreed = g.requestTime(ctx)
	}
	g.datedTerm.Store(term)
	g.proposer.LeaderChanged()
	g.catchUp(ctx, agreed)
}

// foundingTime gives the other nodes of a new cluster a moment to report their clocks, and
// falls back on this one's.
func (g *Group) foundingTime(ctx context.Context) time.Time {
	ctx, cancel := context.WithTimeout(ctx, foundingWait)
	defer cancel()
	for ; ctx.Err() == nil && len(g.Configuration().Servers) > 1; clock.Sleep(ctx, foundingWait/20) {
		if now, ok := g.o.AgreedTime(ctx); ok {
			return now
		}
	}
	return g.o.Clock.Now()
}

// keepLogTime is the leader's duty to catch up once the clocks agree.
func (g *Group) keepLogTime(ctx context.Context) error {
	for clock.Sleep(ctx, catchUpEvery); ctx.Err() == nil; clock.Sleep(ctx, catchUpEvery) {
		g.catchUp(ctx, g.requestTime(ctx))
	}
	return nil
}

func (g *Group) lags(now time.Time) bool {
	return now.UnixMilli()-g.replica.NowMS() > maxLag.Milliseconds()
}

// requestTime returns the time on which the voters agree, or zero.
func (g *Group) requestTime(ctx context.Context) time.Time {
	now, ok := g.agreedTime(ctx)
	if !ok {
		return time.Time{}
	}
	return now
}

// catchUp advances log time if it lags behind the voters' time, which may be zero.
func (g *Group) catchUp(ctx context.Context, now time.Time) {
	if now.IsZero() || !g.lags(now) {
		return
	}
	lag := now.Sub(time.UnixMilli(g.replica.NowMS())).Round(time.Second)
	advance := &fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: now.UnixMilli()}}}
	if fsm.Needs(advance) > g.replica.View().Level() { // an outdated voter would exit
		return
	}
	if _, err := g.proposer.Propose(ctx, advance); err == nil {
		g.log.Info("Raft log time advanced to match the clocks of a majority of nodes", "by", lag)
	}
}

// mayStamp reports whether this member, as the leader, can give an entry its times. After a start, its log time
// is only its own wall clock until it has applied an entry. After an outage, it first requests the voters'
// time, because an entry without a wall time would date its events at the start of the outage.
func (g *Group) mayStamp() bool {
	if !g.logClock.Anchored() {
		return false
	}
	return g.agreed.Load() != 0 || g.datedTerm.Load() == g.raft.CurrentTerm() || !g.clockInDoubt()
}

// timed is Raft as the proposer sees it: a node is not the leader until it may stamp entries.
type timed struct {
	*LateRaft
	g *Group
}

func (t timed) State() raft.RaftState {
	state := t.LateRaft.State()
	if state == raft.Leader && !t.g.mayStamp() {
		return raft.Candidate
	}
	return state
}

func (t timed) LeaderWithID() (raft.ServerAddress, raft.ServerID) {
	address, id := t.LateRaft.LeaderWithID()
	if string(id) == t.g.o.ID && !t.g.mayStamp() {
		return "", ""
	}
	return address, id
}
