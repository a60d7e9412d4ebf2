package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/active"
	"google.golang.org/protobuf/proto"
)

// MonitorsLost is the reason of the LinkReport by which a hot standby reports that the active link misses
// its events. Other releases compare it, so it never changes.
const MonitorsLost = active.MonitorsLost

const (
	// lostDevices is how many devices must have missed events.
	lostDevices = 3
	// lostFor is how long that must last. A node that was partitioned must first read the Raft log.
	lostFor = 5 * time.Second
	// lostGap is the least time between two reports of one epoch, because the leader may have denied the first.
	lostGap = time.Minute
)

// unheardEvents is a hot standby's record of an active link that misses its events.
type unheardEvents struct {
	since time.Time // zero: none are missed
	// The standby last reported that at reportedAt, for this epoch.
	epoch      uint64
	reportedAt time.Time
}

// watchActive commits a report if the active link delivers none of this standby's events.
func (h *hotStandby) watchActive(v *fsm.State) {
	m := h.c.link.m
	sw, _ := v.Switch(h.c.link.config.Load().Switch)
	l, ok := v.Link(sw.GetLink())
	unheard := 0
	if ok && sw.LinkUp && sw.Ready && l.Epoch == sw.Epoch && l.Reason == "" && m.o.Follows() {
		unheard = h.c.proof.Unheard(time.Now().Add(-active.MissedAfter))
	}
	if unheard < lostDevices {
		h.unheard.since = time.Time{}
		return
	}
	if h.unheard.since.IsZero() {
		h.unheard.since = time.Now()
	}
	if time.Since(h.unheard.since) < lostFor || h.unheard.epoch == l.Epoch && time.Since(h.unheard.reportedAt) < lostGap {
		return
	}
	h.unheard.epoch, h.unheard.reportedAt = l.Epoch, time.Now()
	m.log.Warn("the active link misses events that this hot standby receives: reporting it to the leader", "link", l.Name, "node", l.Node, "epoch", l.Epoch)
	m.wg.Go(func() {
		ctx, cancel := context.WithTimeout(m.run, active.MissedAfter)
		defer cancel()
		m.report(ctx, &fsmpb.LinkReport{Link: l.Name, Epoch: l.Epoch, Up: true, Reason: MonitorsLost})
	})
}

// updateMark commits that this standby's link sends no events, or sends them again. It sets each mark only
// once, because another connection of the link may receive events and clear it.
func (h *hotStandby) updateMark(ctx context.Context, v *fsm.State) {
	m, r := h.c.link.m, h.c.proof.Mark(v)
	if r == nil || !m.o.Follows() || r.Eventless != nil && proto.Equal(r.Eventless, h.marked) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, standbySweep)
	defer cancel()
	if m.mark(ctx, r) {
		h.marked = r.Eventless
	}
}

// mark commits a report that sets or clears a link's mark, and reports whether it did.
func (m *Manager) mark(ctx context.Context, r *fsmpb.LinkReport) bool {
	if m.o.Replica.View().Level() < fsm.LevelEventlessLinks {
		return false
	}
	if _, err := m.propose(ctx, "link report", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}}); err != nil {
		return false
	}
	if r.Delivers {
		m.log.Info("link delivers events again", "link", r.Link)
	} else {
		m.log.Warn("link delivers no events although another does: using it only as a last resort", "link", r.Link)
	}
	return true
}
