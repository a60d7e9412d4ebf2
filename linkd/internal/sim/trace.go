package sim

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clock"
)

// trace notes the first switch's changes and the leader's feed, until ctx ends.
func (w *world) trace(ctx context.Context) {
	var seq uint64
	var at fsm.Position
	for ; ctx.Err() == nil; clock.Sleep(ctx, step/2) {
		for _, t := range w.pbx.History(seq) {
			seq = t.Seq
			w.note("SWITCH at %.3f: %s %s/%s %s %v", t.At.Sub(w.began).Round(time.Millisecond).Seconds(), t.Event, t.Call, t.Device, t.Cause, t.Heard)
		}
		for _, m := range w.machines {
			if n := m.running(); n != nil && n.Role().Leading() && at.Index < n.Replica().View().Feed().Last().Index {
				feed := n.Replica().View().Feed()
				_ = feed.After(at, func(r *fsm.Record) bool { // records that the feed has dropped are not noted
					if c := r.GetCall(); c != nil {
						w.note("FEED %s %d/%s %s, reconstructed: %t, %v %v", c.Type, c.Call, c.Device, c.Cause, c.Reconstructed, c.Heard, c.Connections)
					} else if r.GetReply().GetMonitor() == nil {
						w.note("FEED %.300v", r.Kind)
					}
					return true
				})
				at = feed.Last()
			}
		}
	}
}
