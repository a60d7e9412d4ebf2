package links

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A switch may lose an association's monitors without a word, and go on answering. Nothing
// comes any more then, and nothing is wrong to see. The hot standbys hear what the driven
// link doesn't: they say so in the log, and the leader leaves the link.

// MonitorsLost is the reason of the LinkReport by which a hot standby says so. Other releases compare it: it never changes.
const MonitorsLost = "a hot standby hears events that this link doesn't bring"

var errMonitorsLost = errors.New("the link no longer delivers events that other links receive")

const (
	lostAfter   = 10 * time.Second // what isn't brought by then won't be
	lostDevices = 3                // so many have to say the same
	lostFor     = 5 * time.Second  // so long: a node that was cut off has to read the log first
	lostGap     = time.Minute      // between two reports of one epoch: the leader may know better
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
	m := h.l.m
	sw, _ := v.Switch(h.l.config.Load().Switch)
	l, ok := v.Link(sw.GetLink())
	unheard := 0
	if ok && sw.LinkUp && sw.Ready && l.Epoch == sw.Epoch && l.Reason == "" && m.o.Follows() {
		unheard = h.sink.proof.Unheard(time.Now().Add(-lostAfter))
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
		ctx, cancel := context.WithTimeout(m.run, lostAfter)
		defer cancel()
		m.report(ctx, &fsmpb.LinkReport{Link: l.Name, Epoch: l.Epoch, Up: true, Reason: MonitorsLost})
	})
}

// monitorsLost tells whether the link brings nothing any more, as others say: they may be
// wrong, if they were behind.
func (a *activeLink) monitorsLost(v *fsm.State) bool {
	l, ok := v.Link(a.link.name)
	if !ok || l.Reason != MonitorsLost {
		a.contradicted = false
		return false
	}
	if a.sink.quiet() >= lostAfter && !a.sink.backlog() { // a link that is not being read proves nothing
		return true
	}
	if !a.contradicted {
		a.contradicted = true
		a.leader.wg.Go(func() {
			a.m.report(a.m.run, &fsmpb.LinkReport{Link: a.link.name, Epoch: a.epoch, Up: true})
		})
	}
	return false
}
