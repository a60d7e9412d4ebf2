package links

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/fitness"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

const (
	// standbySweep is the period of a hot standby's checks of its buffer.
	standbySweep = time.Second
	// standbyPause is the least time between two looks at the state, which changes far more often than its monitors.
	standbyPause = 100 * time.Millisecond
)

// hotStandby runs a connection in phase.Standby with the monitors of the active link. Its proof buffers
// their events until the active link's copies are committed, or this connection is claimed.
type hotStandby struct {
	*mailbox
	l    *link
	conn driver.Conn
	sink *factSink

	cancel context.CancelFunc
	work   sync.WaitGroup

	// The link's lock guards the next two fields, and the goroutine of run owns the rest.

	// complete is when the switch had first responded for every wanted monitor; zero: not yet.
	complete time.Time
	// metLimit is true once a monitor has been refused or released.
	metLimit bool

	monitors standbyMonitors
	unheard  unheardEvents
}

// startHotStandby starts one if the link wants it and has none. A node that is still reading the Raft log
// starts none, because it would compare old entries with the switch's present events.
func (l *link) startHotStandby(ctx context.Context) {
	s := l.config.Load().settings
	if s.Standby != Hot || l.m.current.Load() == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	proof := l.vitals.proof
	if l.use != standBy || l.selected() || l.standby != nil || !proof.Traits().OwnMonitors {
		return
	}
	if l.exam.condition() == fitness.Presumed { // the trial needs a few requests, and a standby one for each device
		return
	}
	h := &hotStandby{mailbox: newMailbox(), l: l, conn: l.conn, sink: newFactSink(l.m, l.name, proof, s)}
	h.monitors = standbyMonitors{results: h.mailbox, conn: l.conn, released: &l.m.released, jobs: make(jobs), lagging: l.m.catchingUp}
	h.sink.exam = l.exam
	proof.Start(h.sink.ctx, true)
	l.conn.Lead(h.sink)
	h.start(ctx)
	l.standby, l.vitals.sink = h, h.sink
}

func (h *hotStandby) start(ctx context.Context) {
	ctx, h.cancel = context.WithCancel(ctx)
	h.readOnTicks(true)
	h.work.Go(func() { h.run(ctx) })
}

// stop ends run, and has the connection read without delay again.
func (h *hotStandby) stop() {
	h.cancel()
	h.readOnTicks(false)
}

func (h *hotStandby) readOnTicks(on bool) {
	if conn, ok := h.conn.(interface{ ReadOnTicks(bool) }); ok {
		conn.ReadOnTicks(on)
	}
}

// end stops the standby and discards its buffer.
func (h *hotStandby) end() {
	h.stop()
	h.work.Wait()
	h.conn.Lead(nil)
	h.sink.close()
}

// run starts and stops monitors until ctx ends. It leaves them running.
func (h *hotStandby) run(ctx context.Context) {
	replica := h.l.m.o.Replica
	sweep := time.NewTicker(standbySweep)
	defer sweep.Stop()
	for {
		changed := replica.Changed()
		h.runPosted()
		v, sw := replica.View(), h.l.config.Load().Switch
		postponed := h.monitors.step(v, sw)
		h.publish(h.monitors.complete(v, sw))
		select {
		case <-time.After(standbyPause):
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
		case <-h.monitors.nextRelease:
		case <-sweep.C:
			h.sweep()
		case <-ctx.Done():
			return
		}
	}
}

// publish shows the monitors' progress to other goroutines.
func (h *hotStandby) publish(complete bool) {
	l, monitors := h.l, len(h.monitors.jobs)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.standby != h {
		return
	}
	l.vitals.limited = h.monitors.limited
	h.metLimit = h.metLimit || h.monitors.limited
	if !complete {
		return
	}
	if monitors > 0 && l.vitals.standing.IsZero() {
		l.vitals.standing = time.Now()
	}
	switch {
	case !h.complete.IsZero():
	case monitors == 0: // there are no events to wait for
		h.complete = time.Now().Add(-standbyproof.Trusted)
	default:
		h.complete = time.Now()
	}
}

// sweep reports the differences between this connection's events and the active link's.
func (h *hotStandby) sweep() {
	l, v := h.l, h.l.m.o.Replica.View()
	h.watchActive(v)
	mismatches := h.sink.proof.Sweep(v)
	l.established() // Standing reads the result
	if mismatches == 0 {
		return
	}
	l.mu.Lock()
	l.info.Mismatches += mismatches
	l.mu.Unlock()
	l.m.metrics.mismatches.WithLabelValues(l.name).Add(float64(mismatches))
	l.m.log.Warn("hot standby differs from the active link: a failover could lose events of the affected devices until they match again", "link", l.name, "events", mismatches)
}

// aligned reports whether the link works and, if it needs monitors as a standby, has had them for
// standbyproof.Trusted.
func (l *link) aligned() bool {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.normal.IsZero():
		return false
	case c.settings.Standby != Hot || !l.vitals.proof.Traits().OwnMonitors:
		return true
	}
	return l.standby != nil && !l.standby.complete.IsZero() && time.Since(l.standby.complete) >= standbyproof.Trusted
}

// reopenDelay is how long an outdated standby stays open. The followers take turns, so that one of them
// always covers a failover.
func (l *link) reopenDelay() (delay time.Duration) {
	if l.m.leads() || !l.aligned() {
		return 0
	}
	v := l.m.o.Replica.View()
	sw, _ := v.Switch(l.config.Load().Switch)
	active, _ := v.Link(sw.GetLink())
	for n := range v.CoreNodes() {
		if n.Id == l.m.o.NodeID {
			break
		}
		if n.Id != active.GetNode() {
			delay += 2 * standbyproof.Trusted
		}
	}
	return delay
}
