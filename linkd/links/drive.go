package links

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover/failoverlog"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
)

// This file has a tenure's actions after its claim. Package phase defines them, and their order.

var errGivenUp = errors.New(failoverlog.LinkReleased)

// serve runs the active link and watches its spares. It returns the reason for leaving the link.
func (t *tenure) serve(ctx context.Context) error {
	t.c.setDuty(Active, t.epoch)
	var spares sync.WaitGroup
	defer spares.Wait()
	ctx, end := context.WithCancelCause(ctx)
	spares.Go(func() { end(t.leader.watchSpares(ctx, t.c)) })
	err := t.active.Run(ctx)
	end(err)
	return err
}

func (t *tenure) deselect() {
	t.active.TakeBackRequests()
	t.leader.last = t.c.link
	t.leader.requested.CompareAndSwap(t.c.link, nil) // an operator's request lasts for one tenure
}

// awaitResponses also waits if the term has already ended.
func (t *tenure) awaitResponses(ctx context.Context) {
	if ctx.Err() != nil {
		ctx = t.m.run
	}
	t.active.AwaitResponses(ctx)
}

// offer commits nothing for a link whose path is in doubt, so that the next leader assumes a gap.
func (t *tenure) offer() {
	t.c.setDuty(Draining, t.epoch)
	t.sink.Drain()
	t.m.log.Info("reading the previous link until the next one is active", "link", t.c.link.name, "epoch", t.epoch)
	if t.c.health.Status(health.Brief).May(health.StandBy) {
		report := &fsmpb.LinkReport{Link: t.c.link.name, Epoch: t.epoch, Up: true, Reason: HandingOver}
		t.m.wg.Go(func() { t.m.report(t.sink.Context(), report) })
	}
}

// release counts the end as a failure of the link if the switch or the path is to blame.
func (t *tenure) release() {
	t.log.Info("link no longer active", "epoch", t.epoch, "reason", t.err)
	var fault error
	if errors.Is(t.err, active.ErrOutOfService) || errors.Is(t.err, active.ErrMissesEvents) || errors.Is(t.err, errCutOff) {
		fault = t.err
	}
	if refusesWork(t.err) {
		fault = t.err
		t.m.requireExams(t.leader.sw, t.epoch)
	}
	t.leader.lastEnd = t.endEpoch(fault)
}

// endEpoch returns phase.Complete if all of the connection's facts have been committed.
func (t *tenure) endEpoch(fault error) phase.Handover {
	defer t.c.close(fault)
	defer t.sink.Close()
	if t.active.Superseded(t.m.o.Group.View()) {
		return phase.Abrupt
	}
	reason := cmp.Or(t.c.conn.Err(), fault, errGivenUp)
	backlogAge := t.c.silence.BacklogAge() // it can lapse during the flush
	flushed := t.sink.Flush(t.m.run, factsink.FlushLimit)
	ctx, cancel := context.WithTimeout(t.m.run, factsink.FlushLimit)
	defer cancel()
	if errors.Is(fault, active.ErrMissesEvents) {
		t.m.mark(ctx, &fsmpb.LinkReport{Link: t.c.link.name, Eventless: &fsmpb.FactPosition{Epoch: t.epoch, Ordinal: t.sink.LastOrdinal()}})
	}
	report := &fsmpb.LinkReport{Link: t.c.link.name, Epoch: t.epoch, Closed: true, Reason: reason.Error()}
	report.BacklogAgeMs = max(backlogAge, t.c.silence.BacklogAge()).Milliseconds()
	t.m.report(ctx, report)
	if !flushed {
		return phase.Abrupt
	}
	return phase.Complete
}

// WaitHandedOver waits until no connection of an earlier term is draining, or ctx ends. A node calls it
// between transferring its leadership and stopping. It does not wait while the node is isolated.
func (m *Manager) WaitHandedOver(ctx context.Context) {
	for changed := m.change(); m.draining.Load() > 0; changed = m.change() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
