package links

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// How the calls are looked through.
const (
	stuckCallsGap  = 10 * time.Second // between two passes
	stuckCallsMost = 64               // devices asked about in one pass
)

// stuckCalls finds calls whose end was lost. A switch says nothing more of a call whose
// end it lost, or of which it lost the news. A connection that has been in a state for
// longer than is usual at its device, without an event of its call, is asked about: a
// snapshot of the device shows whether it is there. The snapshot clears it if it isn't;
// nothing else does.
type stuckCalls struct {
	a     *activeLink
	asked map[quietParty]time.Time // when the switch was last asked
	due   time.Time                // of the next pass
}

// quietParty is a connection that has been quiet for too long.
type quietParty struct {
	call   uint64
	device string
}

// step asks about calls that have been quiet for too long.
func (s *stuckCalls) step(ctx context.Context, v *fsm.State) {
	a := s.a
	if !a.readiness.ready || a.m.o.SkipResync {
		return
	}
	now := time.Now()
	if now.Before(s.due) {
		a.wakeAt(s.due)
		return
	}
	s.due = now.Add(stuckCallsGap)
	a.wakeAt(s.due)
	if a.current().StuckCalls == "ignore" {
		return
	}
	logTime := max(v.TimeMS(), a.m.o.Clock.Boottime().Milliseconds()+a.offset)
	asked := 0
	still := make(map[quietParty]time.Time)
	for _, p := range a.m.quiet.of(v, a.sw, logTime) {
		d, _ := v.Device(a.sw, p.device)
		if d.GetVerifiedEpoch() != a.epoch {
			continue // it is not monitored, or its snapshot is pending
		}
		c, _ := v.Call(p.call)
		i := slices.IndexFunc(c.GetConnections(), func(x *fsm.Connection) bool { return x.Device == p.device })
		if i < 0 {
			continue
		}
		x := c.Connections[i]
		quiet := quietFor(c, x, logTime)
		limit := time.Duration(fsm.StuckAfter(v, d, x.State)) * time.Millisecond
		if limit == 0 || quiet < limit {
			continue
		}
		if last, ok := s.asked[p]; ok && now.Sub(last) < limit {
			still[p] = last
			continue
		}
		if asked == stuckCallsMost {
			continue
		}
		asked++
		still[p] = now
		a.log.Info("call idle for a long time: requesting a device snapshot", "call", p.call, "device", p.device, "state", x.State.String(),
			"quiet", quiet.Round(time.Second), "limit", limit.Round(time.Second))
		a.m.metrics.audits.WithLabelValues(a.link.name).Inc()
		a.leader.wg.Go(func() {
			_, _ = a.m.propose(ctx, "resync", &fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{
				Switch: a.sw, Device: p.device, By: "stuck-call watch", Audit: true,
			}}})
		})
	}
	s.asked = still
}
