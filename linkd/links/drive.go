package links

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/phase"
)

// This file has a tenure's actions after its claim. Package phase defines them, and their order.

// flushLimit bounds the wait for a connection's last facts to be committed.
const flushLimit = time.Second

var errGivenUp = errors.New("the leader released the link")

// serve runs the active link and watches its spares. It returns the reason for leaving the link.
func (t *tenure) serve(ctx context.Context) error {
	t.link.set(Active, t.epoch)
	var spares sync.WaitGroup
	defer spares.Wait()
	ctx, end := context.WithCancelCause(ctx)
	spares.Go(func() { end(t.leader.watchSpares(ctx, t.link)) })
	err := t.activeLink.run(ctx)
	end(err)
	return err
}

func (t *tenure) deselect() {
	t.requests.takeBack()
	t.leader.last = t.link
	t.leader.requested.CompareAndSwap(t.link, nil) // an operator's request lasts for one tenure
}

// awaitResponses also waits if the term has already ended.
func (t *tenure) awaitResponses(ctx context.Context) {
	if ctx.Err() != nil {
		ctx = t.m.run
	}
	t.requests.awaitAnswers(ctx)
}

// offer commits nothing for a link whose path is in doubt, so that the next leader assumes a gap.
func (t *tenure) offer() {
	t.link.set(Draining, t.epoch)
	t.sink.draining.Store(true)
	t.m.log.Info("reading the previous link until the next one is active", "link", t.link.name, "epoch", t.epoch)
	if _, works := t.link.path(false); works {
		report := &fsmpb.LinkReport{Link: t.link.name, Epoch: t.epoch, Up: true, Reason: HandingOver}
		t.m.wg.Go(func() { t.m.report(t.sink.ctx, report) })
	}
}

// release counts the end as a failure of the link if the switch or the path is to blame.
func (t *tenure) release() {
	t.log.Info("link no longer active", "epoch", t.epoch, "reason", t.err)
	var fault error
	if errors.Is(t.err, errOutOfService) || errors.Is(t.err, errMonitorsLost) || errors.Is(t.err, errCutOff) {
		fault = t.err
	}
	if refusesWork(t.err) {
		fault = t.err
		t.m.doubtLinks(t.sw, t.epoch)
	}
	t.leader.lastEnd = t.endEpoch(fault)
}

// endEpoch returns phase.Complete if all of the connection's facts have been committed.
func (t *tenure) endEpoch(fault error) phase.Handover {
	defer t.link.close(t.conn, fault)
	defer t.sink.close()
	if t.superseded(t.m.o.Replica.View()) {
		return phase.Abrupt
	}
	reason := cmp.Or(t.conn.Err(), fault, errGivenUp)
	flushed := t.sink.flush(t.m.run, flushLimit)
	ctx, cancel := context.WithTimeout(t.m.run, flushLimit)
	defer cancel()
	t.m.report(ctx, &fsmpb.LinkReport{Link: t.link.name, Epoch: t.epoch, Closed: true, Reason: reason.Error()})
	if !flushed {
		return phase.Abrupt
	}
	return phase.Complete
}

// WaitHandedOver waits until no connection of an earlier term is draining, or ctx ends. A node calls it
// between transferring its leadership and stopping.
func (m *Manager) WaitHandedOver(ctx context.Context) {
	for changed := m.change(); m.draining.Load() > 0; changed = m.change() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
