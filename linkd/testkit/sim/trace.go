package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// trace notes the first switch's changes and the leader's feed, until ctx ends. It wakes at the same times
// without Options.Trace, so that the option changes no run.
func (w *world) trace(ctx context.Context) {
	var seq uint64
	var at fsm.Position
	for ; ctx.Err() == nil; clock.Sleep(ctx, step/2) {
		if !w.o.Trace {
			continue
		}
		var changes []model.Transition
		w.pbx.Look(func() { changes = w.pbx.Model.History(seq) }) // Locked would also send events, and so change the run
		for _, t := range changes {
			seq = t.Seq
			w.note("SWITCH at %.3f: %s %s/%s %s %v", t.At.Sub(w.began).Round(time.Millisecond).Seconds(), t.Event, t.Call, t.Device, t.Cause, t.Heard)
		}
		for _, m := range w.machines {
			if n := m.running(); n != nil && n.Role().Leading() && at.Index < n.Replica().View().Feed().Last().Index {
				feed := n.Replica().View().Feed()
				_ = feed.After(at, func(r *fsm.Record) bool { // records that the feed has dropped are not noted
					if r.GetReply().GetMonitor() == nil {
						w.note("FEED %s", describeRecord(r))
					}
					return true
				})
				at = feed.Last()
			}
		}
	}
}

// describeRecord shows a relayed message by its call IDs, because its text is a template.
func describeRecord(r *fsm.Record) string {
	c, e, done := r.GetCall(), r.GetRelayed(), r.GetReply().GetDone()
	switch {
	case c != nil:
		return fmt.Sprintf("%s %d/%s %s, reconstructed: %t, %v %v", c.Type, c.Call, c.Device, c.Cause, c.Reconstructed, c.Heard, c.Connections)
	case e.GetVerbatim() != nil:
		return fmt.Sprintf("relayed to %s: %s, calls %v", e.Device, e.Type, e.Verbatim.Ids)
	case done.GetVerbatim() != nil:
		return fmt.Sprintf("relayed to session %d: %s %s, calls %v", r.GetReply().Session, done.Request.GetRelay().GetName(), done.Request.GetDevice(), done.Verbatim.Ids)
	}
	return fmt.Sprintf("%.300v", r.Kind)
}
