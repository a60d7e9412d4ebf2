package links

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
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
	c    *connection
	sink *factsink.Sink

	cancel  context.CancelFunc
	running sync.WaitGroup

	// The goroutine of run owns the rest.

	monitors standbyMonitors
	unheard  unheardEvents
	// marked is the last mark that this standby has committed for its link.
	marked *fsmpb.FactPosition
}

// newHotStandby has a connection deliver its facts to a sink. No monitor is requested before start.
func newHotStandby(c *connection, sink *factsink.Sink) *hotStandby {
	m := c.link.m
	c.proof.Start(sink.Context(), true)
	c.conn.SetSink(sink)
	return &hotStandby{c: c, sink: sink, monitors: standbyMonitors{
		conn: c.conn, results: work.NewMailbox(), released: &m.released, lagging: m.catchingUp, jobs: make(map[string]*standbyMonitor),
	}}
}

func (h *hotStandby) start(ctx context.Context) {
	ctx, h.cancel = context.WithCancel(ctx)
	h.readOnTicks(true)
	h.running.Go(func() { h.run(ctx) })
}

// stop ends run, and has the connection read without delay again.
func (h *hotStandby) stop() {
	h.cancel()
	h.readOnTicks(false)
}

func (h *hotStandby) readOnTicks(on bool) {
	if readOnTicks := h.c.conn.Capabilities().ReadOnTicks; readOnTicks != nil {
		readOnTicks(on)
	}
}

// end stops the standby and discards its buffer.
func (h *hotStandby) end() {
	h.stop()
	h.running.Wait()
	h.c.conn.SetSink(nil)
	h.sink.Close()
}

// run starts and stops monitors until ctx ends. It leaves them running.
func (h *hotStandby) run(ctx context.Context) {
	group := h.c.link.m.o.Group
	sweep := time.NewTicker(standbySweep)
	defer sweep.Stop()
	for {
		changed := group.Changed()
		h.monitors.results.Run()
		v, sw := group.View(), h.c.link.config.Load().Switch
		postponed := h.monitors.step(v, sw)
		h.c.health.NoteMonitors(health.Monitors{Count: len(h.monitors.jobs), Complete: h.monitors.complete(v, sw), Limited: h.monitors.limited})
		select {
		case <-time.After(standbyPause):
			if postponed {
				continue
			}
		case <-h.monitors.results.Posted:
			continue
		case <-ctx.Done():
			return
		}
		select {
		case <-changed:
		case <-h.monitors.results.Posted:
		case <-h.monitors.nextRelease:
		case <-sweep.C:
			h.sweep(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// sweep reports the differences between this connection's events and the active link's.
func (h *hotStandby) sweep(ctx context.Context) {
	l, v := h.c.link, h.c.link.m.o.Group.View()
	h.watchActive(v)
	h.updateMark(ctx, v)
	mismatches := h.c.proof.Sweep(v)
	h.c.health.Establish() // Standing reads the result
	if mismatches == 0 {
		return
	}
	l.mismatches.Add(mismatches)
	l.m.metrics.mismatches.WithLabelValues(l.name).Add(float64(mismatches))
	l.m.log.Warn("hot standby differs from the active link: a failover could lose events of the affected devices until they match again", "link", l.name, "events", mismatches)
}
