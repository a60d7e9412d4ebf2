package links

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
)

// flushLimit bounds the wait for facts on their way when a connection is over.
const flushLimit = time.Second

var errGivenUp = errors.New("the leader released the link")

// drive claims the link and drives it until its connection is over, another
// claim supersedes it, or leadership is lost.
func (s *switchLeader) drive(ctx context.Context, a *activeLink) {
	l := a.link
	err := a.takeOver(ctx)
	if err == nil {
		l.set(Active, a.epoch)
		var spares sync.WaitGroup
		driving, end := context.WithCancelCause(ctx)
		spares.Go(func() { s.watchSpares(driving, l, end) })
		err = a.run(driving)
		end(err)
		spares.Wait()
	}
	a.requests.takeBack()
	s.left = l
	s.requested.CompareAndSwap(l, nil) // if it comes back, it is a link like any other
	if a.epoch == 0 && ctx.Err() != nil && a.standByAgain() {
		return
	}
	if a.epoch == 0 { // never claimed
		a.sink.close()
		l.close(a.conn, nil)
		a.log.Info("cannot make this link the active link", "reason", err)
		clock.Sleep(ctx, retryMin)
		return
	}
	lost := ctx.Err() != nil // leadership
	works := a.conn.Err() == nil && !a.superseded(s.m.o.Replica.View())
	if works && a.settings.Standby != Cold && (lost || errors.Is(err, errChangeover)) {
		if !lost {
			a.requests.awaitAnswers(ctx)
			a.requests.abandon(ctx)
		}
		a.readOn()
		return
	}
	if works && lost {
		// The switch allows one association only, and has none for the next leader while this
		// one reads on: so it answers now.
		a.requests.awaitAnswers(s.m.run)
	}
	a.log.Info("link no longer active", "epoch", a.epoch, "reason", err)
	var fault error
	if errors.Is(err, errOutOfService) || errors.Is(err, errMonitorsLost) || errors.Is(err, errCutOff) {
		fault = err
	}
	s.complete = a.leave(fault)
	a.requests.abandon(ctx)
}

// readOn goes on reading the connection after leadership was lost, or for another link,
// until the next claim, the connection is over, or the time is. Its facts go to the log
// through the new leader.
func (a *activeLink) readOn() {
	m, l := a.m, a.link
	l.set(Draining, a.epoch)
	l.mu.Lock()
	l.draining = a
	l.mu.Unlock()
	m.draining.Add(1)
	m.log.Info("reading the previous link until the next one is active", "link", l.name, "epoch", a.epoch)
	m.wg.Go(func() {
		defer m.wake()
		defer m.draining.Add(-1)
		ctx, cancel := context.WithTimeout(m.run, drainTimeout)
		defer cancel()
		if _, works := l.path(false); works { // else the next leader must assume a gap
			m.wg.Go(func() { m.report(ctx, &fsmpb.LinkReport{Link: l.name, Epoch: a.epoch, Up: true, Reason: HandingOver}) })
		}
		m.wg.Go(func() {
			_, _ = m.o.Replica.WaitFor(ctx, func(v *fsm.State) bool { return a.superseded(v) })
			cancel()
		})
		select {
		case <-a.resumed:
			return
		case <-a.sink.stream.Dead():
		case <-a.conn.Done():
		case <-ctx.Done():
		}
		cancel()
		l.mu.Lock()
		if l.draining == a {
			l.draining = nil
		}
		l.mu.Unlock()
		select {
		case <-a.resumed: // just now
		default:
			a.leave(nil)
		}
	})
}

// WaitHandedOver waits until no connection is left of a leadership that was lost, or ctx
// ends. A node that hands leadership over before it leaves waits for it.
func (m *Manager) WaitHandedOver(ctx context.Context) {
	for changed := m.change(); m.draining.Load() > 0; changed = m.change() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
