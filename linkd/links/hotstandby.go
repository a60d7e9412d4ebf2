package links

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// hotStandby keeps a connection's monitors what the state wants, while another
// connection is driven: what they bring stays here, until it is known to have
// taken effect or this node takes over.
type hotStandby struct {
	*mailbox
	l    *link
	conn driver.Conn
	sink *factSink
	jobs jobs // its monitors

	cancel context.CancelFunc
	work   sync.WaitGroup

	complete time.Time // when every monitor that is wanted had its answer; zero: not yet. The link's lock guards it

	// When the monitors were last compared with the state: its demand, the active link's monitors,
	// and the channel that reports the next release.
	demand, active fsm.Tally
	release        <-chan struct{}
	queued         int       // monitors that wait for the active link's
	lookAt         time.Time // when to compare them again although the demand is unchanged; zero: no need
	looked         time.Time
	pass           uint64 // counts the comparisons
	up             int    // jobs whose monitor is up
	first          int    // jobs that wait for their first response

	lostSince  time.Time // since when the driven link seems to have lost its monitors
	reported   uint64    // epoch in which that was last reported
	reportedAt time.Time
}

// How the monitors of a hot standby are looked after.
const (
	standbyRetry = 10 * time.Second // pause before a monitor that was refused is tried again
	standbySweep = time.Second
	standbyGap   = 100 * time.Millisecond // least time between two looks at the state
	// standbyGapEach, times the number of monitors, is the least time between two passes over them.
	standbyGapEach = 20 * time.Microsecond
)

func newHotStandby(ctx context.Context, l *link, conn driver.Conn, proof standbyproof.Continuity, s Settings) *hotStandby {
	h := &hotStandby{mailbox: newMailbox(), l: l, conn: conn, sink: newFactSink(l.m, l.name, proof, s), jobs: make(jobs)}
	proof.Start(h.sink.ctx, true)
	conn.Lead(h.sink)
	h.start(ctx)
	return h
}

func (h *hotStandby) start(ctx context.Context) {
	ctx, h.cancel = context.WithCancel(ctx)
	h.work.Go(func() { h.run(ctx) })
}

// standByAgain returns a connection that was not claimed to its hot standby, with the events that
// it has buffered. It reports whether that was possible.
func (a *activeLink) standByAgain() bool {
	h, l := a.standby, a.link
	if h == nil {
		return false
	}
	h.work.Wait()
	a.runPosted()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != a.conn || a.conn.Err() != nil || a.monitors.underWay > 0 {
		return false
	}
	for device := range a.monitors.jobs { // started for the claim; the standby must be able to release them
		h.setUp(h.jobs.of(device), a.conn.Watches(device))
		h.lookAgain(time.Now())
	}
	a.conn.Resume() // it was halted when leadership ended
	l.standby, l.driven = h, false
	h.start(a.m.run)
	l.poke()
	return true
}

// end stops it and forgets what it kept.
func (h *hotStandby) end() {
	h.cancel()
	h.work.Wait()
	h.conn.Lead(nil)
	h.sink.close()
}

// run starts and stops monitors until ctx ends; those that are up stay.
func (h *hotStandby) run(ctx context.Context) {
	replica := h.l.m.o.Replica
	sweep := time.NewTicker(standbySweep)
	defer sweep.Stop()
	for {
		changed := replica.Changed()
		h.runPosted()
		postponed := h.stepMonitors(replica.View())
		select { // the state changes a thousand times a second, its monitors seldom
		case <-time.After(standbyGap):
			if postponed {
				continue
			}
		case <-h.wake:
			continue
		case <-ctx.Done():
			return
		}
		select {
		case <-changed:
		case <-h.wake:
		case <-h.release:
		case <-sweep.C:
			v := replica.View()
			h.watchDriven(v)
			h.countMismatches(h.sink.proof.Sweep(v))
			h.l.established() // for Standing
		case <-ctx.Done():
			return
		}
	}
}

// countMismatches puts new mismatches into the metrics and the log.
func (h *hotStandby) countMismatches(more uint64) {
	if more == 0 {
		return
	}
	l := h.l
	l.mu.Lock()
	l.info.Mismatches += more
	l.mu.Unlock()
	l.m.metrics.mismatches.WithLabelValues(l.name).Add(float64(more))
	l.m.log.Warn("hot standby differs from the active link: a failover could lose events of the affected devices until they match again", "link", l.name, "events", more)
}

// stepMonitors compares the monitors with the state if either has changed, unless that is
// postponed because the last comparison was too recent.
func (h *hotStandby) stepMonitors(v *fsm.State) (postponed bool) {
	sw, now := h.l.config.Load().Switch, time.Now()
	s, _ := v.Switch(sw)
	demand, active := v.Demand(sw), v.MonitorsIn(sw, fsm.MonitorEpoch(s))
	due := demand != h.demand || !h.lookAt.IsZero() && !now.Before(h.lookAt) || h.conn.Info().Monitors < h.up
	select {
	case <-h.release:
		due = true
	default:
		due = due || h.queued > 0 && (active != h.active || !s.GetLinkUp())
	}
	if postponed = due && now.Sub(h.looked) < time.Duration(len(h.jobs)+h.queued)*standbyGapEach; due && !postponed {
		h.demand, h.active, h.release, h.looked, h.lookAt = demand, active, h.l.m.released.change(), now, time.Time{}
		h.compareMonitors(v, sw)
	}
	if h.first == 0 && (h.queued == 0 || s.GetReady()) && demand == h.demand {
		h.noteComplete(len(h.jobs) > 0)
	}
	return postponed
}

// lookAgain has the monitors compared again at t, or sooner.
func (h *hotStandby) lookAgain(t time.Time) {
	if h.lookAt.IsZero() || t.Before(h.lookAt) {
		h.lookAt = t
	}
}

// compareMonitors starts the monitors that clients want, each after the active link's, and stops
// those that nobody wants or that were released.
func (h *hotStandby) compareMonitors(v *fsm.State, sw string) {
	s, _ := v.Switch(sw)
	h.pass, h.queued = h.pass+1, 0
	limited := false
	for d := range v.Devices(sw) {
		if !v.Wanted(d) && (d.ReleaseMs == 0 || h.jobs[d.Id] == nil) {
			continue
		}
		if end := h.l.m.released.end(sw, d.Id); !end.IsZero() {
			limited = true
			h.lookAgain(end)
			continue
		}
		if j := h.jobs[d.Id]; s.GetLinkUp() && !v.Reported(d) && (j == nil || !j.open && !h.conn.Watches(d.Id)) {
			h.queued++
			continue
		}
		j := h.jobs.of(d.Id)
		j.pass = h.pass
		limited = limited || !j.up && !j.again.IsZero()
		switch same := bytes.Equal(j.data, d.MonitorData); {
		case j.open:
			j.stale = j.stale || !same
		case j.up && same && h.conn.Watches(d.Id):
		case h.looked.Before(j.again):
			h.lookAgain(j.again)
		default:
			h.watch(d, j)
		}
	}
	for id, j := range h.jobs {
		switch {
		case j.pass == h.pass:
		case j.open:
			j.stale = true
		default:
			h.unwatch(id, j)
		}
	}
	h.l.mu.Lock()
	defer h.l.mu.Unlock()
	if h.l.standby == h {
		h.l.vitals.limited = limited
	}
}

func (h *hotStandby) watch(d *fsm.Device, j *job) {
	id, first := d.Id, !j.up && j.again.IsZero()
	if first {
		h.first++
	}
	h.setUp(j, false)
	j.open, j.stale, j.data = true, false, d.MonitorData
	h.conn.Watch(id, func(bool) {
		up := h.conn.Watches(id)
		h.post(func() {
			if first {
				h.first--
			}
			j.open = false
			if h.setUp(j, up); !up {
				j.again = time.Now().Add(standbyRetry)
				h.lookAgain(j.again)
			}
			if j.stale {
				h.lookAgain(time.Now())
			}
		})
	})
}

func (h *hotStandby) unwatch(id string, j *job) {
	h.setUp(j, false)
	j.open = true
	h.conn.Unwatch(id, func() {
		h.post(func() {
			if delete(h.jobs, id); j.pass == h.pass { // it is wanted again
				h.lookAgain(time.Now())
			}
		})
	})
}

func (h *hotStandby) setUp(j *job, up bool) {
	if j.up {
		h.up--
	}
	if j.up = up; up {
		h.up++
	}
}

// noteComplete notes, once, that each monitor had its answer. Without any there is nothing
// to hear, and so nothing to wait for.
func (h *hotStandby) noteComplete(hears bool) {
	h.l.mu.Lock()
	defer h.l.mu.Unlock()
	if v := h.l.vitals; h.l.standby == h && hears && v.standing.IsZero() {
		v.standing = time.Now()
	}
	if h.complete.IsZero() {
		if h.complete = time.Now(); !hears {
			h.complete = h.complete.Add(-standbyproof.Trusted)
		}
	}
}

// aligned tells whether nothing is lost if this link takes over from one that works: it hears
// the same for a few seconds, if it is to hear anything before.
func (l *link) aligned() bool {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.conn == nil || l.normal.IsZero():
		return false
	case c.settings.Standby != Hot || !l.vitals.proof.Traits().OwnMonitors:
		return true
	}
	return l.standby != nil && !l.standby.complete.IsZero() && time.Since(l.standby.complete) >= standbyproof.Trusted
}

// patience is how long a standby that is to be opened anew goes on before: the nodes that follow
// do it one after the other, so that one of them hears the switch all the time.
func (l *link) patience() (wait time.Duration) {
	if l.m.leads() || !l.aligned() {
		return 0
	}
	v := l.m.o.Replica.View()
	sw, _ := v.Switch(l.config.Load().Switch)
	driven, _ := v.Link(sw.GetLink())
	for n := range v.CoreNodes() {
		switch n.Id {
		case l.m.o.NodeID:
			return wait
		case driven.GetNode():
		default:
			wait += 2 * standbyproof.Trusted
		}
	}
	return wait
}
