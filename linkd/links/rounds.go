package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
)

// Rounds of probes anchor a standby's devices (see package anchor). They follow each other quickly
// while a device is not covered, then once a second until all anchors are final, and then stop.
const (
	quickRoundGap = anchor.MinAgreement
	slowRoundGap  = time.Second
	// quickRounds bounds the quick rounds that cover no further device.
	quickRounds = 4
)

// anchoring runs the rounds of one connection until it is claimed or closed.
type anchoring struct {
	sink   *factSink
	link   *link
	conn   driver.Conn
	buffer *anchor.Buffer // guarded by the sink's lock
}

func (s *factSink) startAnchoring(l *link, conn driver.Conn, v *fsm.State) *anchor.Buffer {
	c := l.config.Load()
	sw, _ := v.Switch(c.Switch)
	a := &anchoring{sink: s, link: l, conn: conn, buffer: anchor.New(sw, s.link, s.limit, c.settings.MonitorLag)}
	s.m.wg.Go(func() { a.run(s.ctx) })
	return a.buffer
}

func (a *anchoring) run(ctx context.Context) {
	var last time.Time // end of the last round
	quick, before := 0, 0
	for clock.Sleep(ctx, quickRoundGap); ctx.Err() == nil; clock.Sleep(ctx, quickRoundGap) {
		open, provisional, uncovered := false, 0, 0
		a.sink.beforeClaim(func(buffer) {
			open = true
			provisional, uncovered = a.buffer.Searching()
		})
		if !open {
			return
		}
		if uncovered != before {
			quick, before = quickRounds, uncovered
		}
		if due := uncovered > 0 && quick > 0 || provisional > 0 && time.Since(last) >= slowRoundGap; due && a.round(ctx) {
			quick, last = quick-1, time.Now()
		}
	}
}

// round sends probes A, L and B. It reports whether it sent any.
func (a *anchoring) round(ctx context.Context) bool {
	m, c := a.sink.m, a.link.config.Load()
	v := m.o.Replica.View()
	sw, _ := v.Switch(c.Switch)
	active, ok := v.Link(sw.GetLink())
	if !ok || !sw.LinkUp || active.Node != m.o.NodeID && m.o.Ended(active.Node) {
		return false
	}
	var r *anchor.Round
	if !a.probe(ctx, func() { r = a.buffer.Begin() }) {
		return true
	}
	limited, cancel := context.WithTimeout(ctx, c.settings.RequestTimeout)
	defer cancel()
	// A new epoch will not log this round's probe.
	m.wg.Go(func() {
		_, _ = m.o.Replica.WaitFor(limited, func(v *fsm.State) bool {
			now, _ := v.Switch(c.Switch)
			return now.GetEpoch() != sw.Epoch
		})
		cancel()
	})
	if !m.requestProbe(limited, active.Node, &placement.Round{Switch: c.Switch, Number: r.Number}) {
		return true
	}
	select {
	case <-r.Logged:
		v = m.o.Replica.View()
		a.probe(ctx, func() { a.buffer.Finish(r, v) })
	case <-limited.Done():
	}
	return true
}

// probe runs f under the sink's lock, in the place of the response to a probe on the standby's
// connection. It reports whether f ran.
func (a *anchoring) probe(ctx context.Context, f func()) bool {
	done := make(chan bool, 1)
	a.link.askStatus(a.conn, func(responded bool) {
		ran := false
		if responded {
			a.sink.beforeClaim(func(buffer) { f(); ran = true })
		}
		done <- ran
	})
	select {
	case ran := <-done:
		return ran
	case <-ctx.Done():
		return false
	}
}

// askStatus calls f in the place of the switch's response, or when none can be expected any more.
func (l *link) askStatus(conn driver.Conn, f func(responded bool)) {
	timeout, sent := l.config.Load().settings.RequestTimeout, time.Now()
	conn.AskStatus(func() { f(time.Since(sent) < timeout && conn.Err() == nil) })
}

// requestProbe asks the node with the active link for probe L, and reports whether it was asked.
func (m *Manager) requestProbe(ctx context.Context, node string, r *placement.Round) bool {
	if node == m.o.NodeID {
		m.logProbe(r)
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, surveyLimit)
	defer cancel()
	_, err := m.survey(ctx, node, placement.Survey{Round: r})
	return err == nil
}

// logProbe sends probe L on the switch's active link, if this node reads it. A former leader does
// so until its successor's claim.
func (m *Manager) logProbe(r *placement.Round) {
	for _, l := range m.all() {
		l.mu.Lock()
		conn, reads := l.conn, l.conn != nil && l.driven && l.info.Epoch != 0
		var sink *factSink
		if reads {
			sink = l.vitals.sink
		}
		l.mu.Unlock()
		if !reads || l.config.Load().Switch != r.Switch {
			continue
		}
		l.askStatus(conn, func(responded bool) {
			if responded {
				sink.afterClaim(&fsmpb.Fact{Body: &fsmpb.Fact_Probe{Probe: &fsmpb.Probe{Round: r.Number}}})
			}
		})
	}
}
