package active

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

const (
	stuckCallsGap  = 10 * time.Second // between two passes
	stuckCallsMost = 64               // snapshots in one pass
)

// stuckCalls finds calls whose last event was lost. If a connection has had no event for longer than is usual
// for its state and device, it requests the device's snapshot. Only that snapshot can clear the connection.
type stuckCalls struct {
	link  *Link
	asked map[quietParty]time.Time // the time of the last snapshot
	due   time.Time                // of the next pass
}

// quietParty is a connection that has been quiet for too long.
type quietParty struct {
	call   uint64
	device string
}

// step makes a pass if one is due.
func (s *stuckCalls) step(ctx context.Context, v *fsm.State) {
	l := s.link
	if !l.readiness.isReady() || l.node.SkipResync {
		return
	}
	now := time.Now()
	if now.Before(s.due) {
		l.wakeAt(s.due)
		return
	}
	s.due = now.Add(stuckCallsGap)
	l.wakeAt(s.due)
	if l.c.Settings().IgnoreStuckCalls {
		return
	}
	logTime := max(v.TimeMS(), l.node.Clock.Boottime().Milliseconds()+l.offset)
	asked := 0
	still := make(map[quietParty]time.Time)
	for _, p := range l.node.quiet.of(v, l.sw, logTime) {
		d, _ := v.Device(l.sw, p.device)
		if !v.Verified(d) {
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
		l.log.Info("call idle for a long time: requesting a device snapshot", "call", p.call, "device", p.device, "state", x.State.String(),
			"quiet", quiet.Round(time.Second), "limit", limit.Round(time.Second))
		l.node.Metrics.StuckCallCheck(l.c.Name)
		resync := &fsmpb.RequestResync{Switch: l.sw, Device: p.device, By: "stuck-call watch", Audit: true}
		l.term.propose(ctx, "resync", &fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: resync}})
	}
	s.asked = still
}
