package group

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// maxClockError is how far the leader's wall clock may be from the cluster's before it is in doubt.
const maxClockError = 10 * time.Second

// wallMS is the wall time for the next entry: this member's clock unless that is in doubt, and then
// the time on which the voters last agreed. It is 0 if there is neither, or if the state has no wall time yet.
func (g *Group) wallMS() int64 {
	if _, _, ok := g.replica.Now(); !ok {
		return 0
	}
	if !g.clockInDoubt() {
		return g.o.Clock.Now().UnixMilli()
	}
	agreed, _ := g.lastAgreedMS()
	return agreed
}

// clockInDoubt reports whether this member's wall clock contradicts the voters' last agreement, or
// without one the replicated wall time. A lone voter's clock is the only one.
func (g *Group) clockInDoubt() bool {
	reference, ok := g.lastAgreedMS()
	if !ok {
		_, reference, _ = g.replica.Now()
	}
	return g.o.Clock.Now().Sub(time.UnixMilli(reference)).Abs() > maxClockError && !g.loneVoter()
}

func (g *Group) loneVoter() bool {
	voters := 0
	for _, s := range g.Configuration().Servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters == 1
}

// agreedTime is Options.AgreedTime, whose result it keeps for lastAgreedMS.
func (g *Group) agreedTime(ctx context.Context) (time.Time, bool) {
	now, ok := g.o.AgreedTime(ctx)
	if ok {
		g.agreed.Store(now.UnixMilli() - g.o.Clock.Boottime().Milliseconds())
	}
	return now, ok
}

// lastAgreedMS continues the last agreed time by the boot-time clock.
func (g *Group) lastAgreedMS() (ms int64, ok bool) {
	agreed := g.agreed.Load()
	if agreed == 0 {
		return 0, false
	}
	return agreed + g.o.Clock.Boottime().Milliseconds(), true
}
