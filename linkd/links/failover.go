package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// tenure takes a connection from its selection to its end. It observes, asks phase.State.Next for the
// next step, and carries out that step's actions; it decides nothing itself. The actions before the
// claim are in takeover.go, and the later ones in drive.go.
//
// One goroutine at a time owns a tenure: the switchLeader's, and from phase.Draining on one of its own.
type tenure struct {
	m      *Manager
	leader *switchLeader
	c      *connection
	sink   *factsink.Sink
	active *active.Link
	// mailbox brings the callbacks of the connection, and of the probes of the previous link's node.
	mailbox  *work.Mailbox
	settings Settings // as of the selection
	log      hclog.Logger

	// epoch is 0 until the claim is committed.
	epoch uint64
	state phase.State
	// err is the result of the last action that can fail.
	err error

	// standby is the stopped hot standby that had the connection before; nil: there was none.
	standby *hotStandby
	// earlier is nil unless the connection was selected while draining.
	earlier *earlierEpoch
	// previous is the switch's last active link, as of the selection.
	previous previousLink
	// attached is true once the connection delivers its facts to sink.
	attached bool
	// monitorsUp is the result of the last phase.StartMonitors.
	monitorsUp bool
	// reselected is closed, under the connection's lock, when a later tenure takes the draining connection.
	reselected chan struct{}
}

// earlierEpoch is what a tenure takes from the draining one before it. Its sink stays open until the claim.
type earlierEpoch struct {
	sink   *factsink.Sink
	active *active.Link
}

// newTenure takes a connection from its hot standby, from its draining tenure, or from neither.
func newTenure(s *switchLeader, c *connection, standby *hotStandby, draining *tenure) *tenure {
	settings := c.link.config.Load().settings
	lag := max(settings.MonitorLag, standbyproof.MeasuredLag(s.m.o.Group.View(), s.sw))
	setup := phase.Setup{Origin: phase.Standby, Exclusive: settings.Standby == Cold, ConnectTimeout: settings.ConnectTimeout, MonitorLag: lag}
	t := &tenure{
		m: s.m, leader: s, c: c, standby: standby, settings: settings,
		mailbox:    work.NewMailbox(),
		log:        s.m.log.With("switch", s.sw, "link", c.link.name),
		state:      phase.State{Phase: phase.Selected, Setup: setup, Handover: s.lastEnd, Since: time.Now()},
		previous:   previousLink{m: s.m, term: s.term, claimed: lastActive(s.m.o.Group.View(), s.sw), vital: crash.Alive},
		reselected: make(chan struct{}),
	}
	if draining != nil {
		t.state.Setup.Origin = phase.Draining
		t.earlier = &earlierEpoch{sink: draining.sink, active: draining.active}
		close(draining.reselected)
	}
	if standby != nil {
		standby.stop() // its responses wait in its mailbox, in case it is restored
		t.sink, t.attached = standby.sink, true
	} else {
		t.sink = c.newSink(s.m.run, settings)
	}
	t.active = s.requests.NewLink(active.Connection{
		Name: c.link.name, Conn: c.conn, Proof: c.proof, Examiner: c.health.Examiner, Sink: t.sink, Mailbox: t.mailbox,
		StoodBy: standby != nil, Hot: settings.Standby == Hot, MaxOutstanding: settings.MaxOutstanding,
		Settings: func() active.Settings { return c.link.config.Load().settings.ofActiveLink() },
	})
	return t
}

// run returns once the leader may select its next link. A draining connection goes on in the background.
// ctx ends with the leader's term.
func (t *tenure) run(ctx context.Context) {
	defer t.previous.stopWatching()
	for t.state.Phase != phase.Standby && t.state.Phase != phase.Closed {
		t.advance(ctx)
		if t.state.Phase == phase.Draining {
			t.m.draining.Add(1)
			t.m.wg.Go(t.drain)
			return
		}
	}
}

// drain takes the steps that outlast the leader's term. WaitHandedOver waits only for phase.Draining.
func (t *tenure) drain() {
	for t.state.Phase == phase.Draining {
		t.advance(t.m.run)
	}
	t.m.draining.Add(-1)
	t.m.wake()
	for t.state.Phase == phase.Isolated {
		t.advance(t.m.run)
	}
}

// advance takes one step. If the phase stays the same, it then waits for a reason to take the next.
func (t *tenure) advance(ctx context.Context) {
	applied := t.m.o.Group.Changed()
	from := t.state.Phase
	step := t.state.Next(t.observe(ctx), time.Now())
	if step.Phase != phase.Selected && !t.c.enter(t, step.Phase) {
		return // it was reselected since the observation, which the next one will show
	}
	t.state = step.State
	for _, action := range step.Actions {
		t.perform(ctx, action)
	}
	if step.Phase == from {
		t.wait(ctx, applied, step.WakeAt)
	}
}

// observe collects what the present phase reads.
func (t *tenure) observe(ctx context.Context) phase.Observation {
	v := t.m.o.Group.View()
	o := phase.Observation{Result: resultOf(t.err), Deposed: ctx.Err() != nil, Broken: t.c.conn.Err() != nil}
	switch t.state.Phase {
	case phase.Selected:
		o.Previous = t.previous.observe(v)
	case phase.Confirming:
		o.Previous = t.previous.observe(v)
		o.NeedsOverlap = t.c.proof.NeedsOverlap()
		o.Doubted = t.c.health.Status(health.Brief).Probe != health.Answered
		o.Proven = o.Previous.Interrupted && !o.Previous.Unheard && t.c.proof.Continues(v)
		o.Young = t.young()
	case phase.AwaitingResponses, phase.AwaitingOffer, phase.Overlapping, phase.Settling:
		t.mailbox.Run()
		o.Previous = t.previous.observe(v)
		o.MonitorsUp = t.monitorsUp
		o.BufferFull = work.IsClosed(t.sink.Full())
		o.Unsettled = t.state.Phase == phase.Settling && t.c.proof.Unsettled()
		o.Resumed = t.c.resumedAt()
	case phase.Assessing:
		o.MayLose = t.mayLose(v)
	case phase.Active:
		o.Superseded = t.active.Superseded(v)
	case phase.Draining, phase.Isolated:
		o.Superseded = t.active.Superseded(v) || t.sink.Err() != nil || ctx.Err() != nil
		o.Isolated = t.m.o.Group.Isolated()
		o.HasRoom = t.settings.Standby == Hot && t.m.placer.HasRoom(t.leader.sw)
		o.Reselected = work.IsClosed(t.reselected) // last, because the next tenure closes the stream
	}
	return o
}

func resultOf(err error) phase.Result {
	switch {
	case err == nil:
		return phase.Succeeded
	case errors.Is(err, errChangeover):
		return phase.Replaced
	}
	return phase.Failed
}

func (t *tenure) perform(ctx context.Context, action phase.Action) {
	switch action {
	case phase.FlushEpoch:
		t.err = t.flushEpoch(ctx)
	case phase.BufferEvents:
		t.bufferEvents()
	case phase.ProbePath:
		t.probeIfQuiet()
	case phase.WatchPrevious:
		t.previous.watch(ctx, t.mailbox)
	case phase.StartMonitors:
		t.startMonitors()
	case phase.UnwatchPrevious:
		t.previous.stopWatching()
	case phase.Consult:
		t.err = t.consult(ctx)
	case phase.Claim:
		t.err = t.claim(ctx)
	case phase.Serve:
		t.err = t.serve(ctx)
	case phase.Deselect:
		t.deselect()
	case phase.AwaitResponses:
		t.awaitResponses(ctx)
	case phase.AbandonRequests:
		t.active.AbandonRequests(ctx)
	case phase.Offer:
		t.offer()
	case phase.CancelRoutes:
		t.active.CancelRoutes()
	case phase.Release:
		t.release()
	case phase.EndEpoch:
		t.endEpoch(nil)
	case phase.RestoreStandby:
		t.err = t.restoreStandby()
	case phase.RestoreEpoch:
		t.restoreEpoch()
	case phase.Discard:
		t.discard(ctx, cmp.Or(t.err, t.c.conn.Err()))
	default:
		panic(fmt.Sprintf("links: unknown action %s", action))
	}
}

// wait returns when the observation may have changed, or at the given time.
func (t *tenure) wait(ctx context.Context, applied <-chan struct{}, until time.Time) {
	var sinkEnded <-chan struct{}
	switch t.state.Phase {
	case phase.AwaitingResponses, phase.AwaitingOffer, phase.Overlapping, phase.Settling:
		sinkEnded = t.sink.Full()
	case phase.Draining, phase.Isolated:
		sinkEnded = t.sink.Dead()
	}
	select {
	case <-applied:
	case <-t.mailbox.Posted:
	case <-sinkEnded:
	case <-t.reselected:
	case <-t.c.conn.Done():
	case <-time.After(time.Until(until)):
	case <-ctx.Done():
	}
}
