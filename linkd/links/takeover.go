package links

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/linkd/links/internal/selection"
	"github.com/holdline/holdline/linkd/links/internal/servers"
	"github.com/holdline/holdline/linkd/links/internal/standbyproof"
)

// This file has a tenure's actions up to its claim. Package phase defines them, and their order.

var (
	errBehind  = errors.New("the link's earlier events could not be committed in time")
	errDeposed = errors.New("this node is no longer the leader")
)

// attach has the connection deliver its facts to the sink. It does so only once, because a connection
// whose sink is full would block a second call until the claim.
func (t *tenure) attach() {
	if !t.attached {
		t.attached = true
		t.conn.Lead(t.sink)
	}
}

// flushEpoch buffers new facts, and waits until the older ones are committed in their own epoch. This
// connection may have the only copy of them, so a slow Raft log gets as long as a slow successor does.
func (t *tenure) flushEpoch(ctx context.Context) error {
	t.earlier.withheld.retire(t.conn)
	t.attach()
	t.conn.Resume()
	defer t.earlier.close()
	if !t.earlier.flush(ctx, successorWait) {
		return errBehind
	}
	return nil
}

// bufferEvents starts the proof of a warm standby. A hot standby or a softswitch's driver already buffers.
func (t *tenure) bufferEvents() {
	if !t.attached && t.proof.Traits().OwnMonitors {
		t.proof.Start(t.sink.ctx, false)
		t.attach()
	}
}

func (t *tenure) startMonitors() {
	was := t.monitorsUp
	t.monitorsUp = !t.proof.Traits().OwnMonitors || t.monitors.startAll(t.m.o.Replica.View())
	if t.monitorsUp != was {
		t.post(func() {}) // ends the wait that follows
	}
}

// young is phase.Observation.Young.
func (t *tenure) young() bool {
	own, _ := t.link.path(false)
	return t.settings.Standby == Hot && own.Standby < standbyproof.Trusted
}

// mayLose is phase.Observation.MayLose. Only a hot standby can have events that this node lacks. The proof
// of a mute link shows nothing about the events since it fell silent.
func (t *tenure) mayLose(v *fsm.State) bool {
	sw, _ := v.Switch(t.sw)
	if t.m.placer.Load() == nil || sw.GetEpoch() == 0 || t.settings.Standby != Hot {
		return false
	}
	own, _ := t.link.path(true)
	return t.link.isMute() || t.proof.MayLose(v, t.handover(v), own)
}

// handover describes the end of the previous link to the proof.
func (t *tenure) handover(v *fsm.State) standbyproof.Claim {
	sw, _ := v.Switch(t.sw)
	old, _ := v.Link(sw.GetLink())
	return standbyproof.Claim{
		Resumed:    t.earlier != nil,
		HandedOver: t.state.Handover == phase.Overlapped,
		StillRead:  old.GetUp() && t.m.mayRead(old),
		Complete:   t.state.Handover >= phase.Complete,
	}
}

// consult must precede the claim, after which another node's buffer would belong to an old epoch.
func (t *tenure) consult(ctx context.Context) error {
	p := t.m.placer.Load()
	sw, configured := t.m.o.Replica.View().Switch(t.sw)
	if p == nil || !configured { // the claim fails with the reason
		return nil
	}
	// A mute link is not claimed: the surveys close it if the switch responds on another. If the switch
	// responds on none, no other node has events that this one lacks.
	for end := time.Now().Add(t.settings.ConnectTimeout); ; clock.Sleep(ctx, surveyEvery) {
		if err := p.consult(ctx, sw, t.state.Handover == phase.Overlapped); err != nil {
			return err
		}
		if !t.link.isMute() || time.Now().After(end) {
			return t.conn.Err()
		}
	}
}

// claim starts the connection's epoch, and commits the events that the Raft log lacks.
func (t *tenure) claim(ctx context.Context) error {
	before := t.m.o.Replica.View()
	sw, ok := before.Switch(t.sw)
	if !ok {
		return fmt.Errorf("switch %s is no longer configured", t.sw)
	}
	handover := t.handover(before)
	claim := &fsmpb.ClaimLink{Switch: t.sw, Link: t.link.name, Node: t.m.o.NodeID, Term: t.leader.term}
	_, claim.Servers = t.conn.(*servers.Conn)
	result, err := t.m.propose(ctx, "claim link", &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}})
	if err != nil {
		return fmt.Errorf("make link %s the active link: %w", t.link.name, err)
	}
	t.epoch = result.ID
	t.leader.lastEnd = phase.Abrupt
	t.sink.resumed = t.ownInheritance(before, sw, result.Replaced)
	status := &fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: t.conn.Status()}}}
	gaps := t.sink.open(t.epoch, before, handover, status, unappliedFacts)
	t.attach() // only now, because a driver may have kept more facts than the sink can buffer
	t.m.o.Mark(failover.Claimed, t.sw)
	t.claimed = t.sink.Last()
	t.fence()
	t.monitors.retryNow()
	if sw.Epoch == 0 || t.sink.resumed != nil {
		gaps = 0
	}
	if t.m.o.Gaps != nil {
		t.m.o.Gaps(t.sw, gaps)
	}
	t.log.Info("link claimed", "epoch", t.epoch, "term", t.leader.term, "before", sw.Epoch, "of", t.previous.claimed.GetNode(), "devices_with_gap", gaps)
	return nil
}

// ownInheritance returns the fact by which a reselected connection keeps its monitors and call IDs, or
// nil. Only the claim's result shows whether another leader's claim came between its two epochs.
func (t *tenure) ownInheritance(before *fsm.State, sw *fsm.Switch, replaced uint64) *fsmpb.Fact {
	if t.earlier == nil || t.earlier.epoch != replaced || before.Level() < fsm.LevelInheritance {
		return nil
	}
	inheritance := &fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), NameEpoch: fsm.NameEpoch(sw)}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: inheritance}}
}

// fence requests the switch's status, which may have changed while no link was active. Clients
// receive no status before the response, and no snapshot is requested: it must come after every
// event that a device with a gap may mistake for a copy.
func (t *tenure) fence() {
	t.conn.AskStatus(func() {
		t.proof.Fence()
		last := t.sink.Last()
		t.post(func() {
			t.fenced = true
			t.claimed = last
			t.monitors.answered = time.Now()
		})
	})
}

// restoreStandby fails if there was no hot standby, or if it could not account for the connection's monitors.
func (t *tenure) restoreStandby() error {
	h, l := t.standby, t.link
	if h == nil {
		return errDeposed
	}
	h.work.Wait()
	t.runPosted()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tenure != t || t.conn.Err() != nil || t.monitors.underWay > 0 {
		return errDeposed
	}
	for device := range t.monitors.jobs {
		h.monitors.adopt(device)
	}
	t.conn.Resume() // Deselect has halted it
	l.standby, l.tenure, l.phase = h, nil, phase.Standby
	h.start(t.m.run)
	l.poke()
	return nil
}

// discard pauses at the end, so that a claim that keeps failing is not repeated at once.
func (t *tenure) discard(ctx context.Context, reason error) {
	t.sink.close()
	t.link.close(t.conn, nil)
	t.log.Info("cannot make this link the active link", "reason", reason)
	clock.Sleep(ctx, selection.MinPause)
}
