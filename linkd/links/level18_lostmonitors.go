package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/active"
)

// Below fsm.LevelStoppedLinks, a leader denies a report unless its link has had no event for active.MissedAfter.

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
	l := m.servingLink(v, h.c.link.config.Load().Switch)
	unheard := 0
	if l != nil && v.Level() < fsm.LevelStoppedLinks {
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
	m.wg.Go(func() { m.reportMissedEvents(m.run, l) })
}
