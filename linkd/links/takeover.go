package links

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer"
	"github.com/holdline/holdline/linkd/links/selection"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// This file has a tenure's actions up to its claim. Package phase defines them, and their order.

var (
	errBehind      = errors.New("the link's earlier events could not be committed in time")
	errDeposed     = errors.New("this node is no longer the leader")
	errOtherCovers = errors.New("another link has events that this link lacks")
)

// attach has the connection deliver its facts to the sink. It does so only once, because a connection
// whose sink is full would block a second call until the claim.
func (t *tenure) attach() {
	if !t.attached {
		t.attached = true
		t.c.conn.SetSink(t.sink)
	}
}

// flushEpoch buffers new facts, and waits until the older ones are committed in their own epoch. This
// connection may have the only copy of them, so a slow Raft log gets as long as a slow successor does.
func (t *tenure) flushEpoch(ctx context.Context) error {
	t.c.health.Examiner.EndEpoch()
	t.attach()
	t.c.conn.Resume()
	if !t.earlier.sink.Flush(ctx, placer.SuccessorWait) {
		return errBehind
	}
	return nil
}

// restoreEpoch commits the buffered facts, and all later ones, in the epoch that flushEpoch was ending.
func (t *tenure) restoreEpoch() {
	t.epoch, t.active = t.earlier.sink.Epoch(), t.earlier.active
	t.sink.Continue(t.earlier.sink)
}

func (t *tenure) closeEarlierEpoch() {
	if t.earlier != nil {
		t.earlier.sink.Close()
	}
}

// bufferEvents starts the proof of a warm standby. A hot standby or a softswitch's driver already buffers.
func (t *tenure) bufferEvents() {
	if !t.attached && t.c.proof.Traits().OwnMonitors {
		t.c.proof.Start(t.sink.Context(), false)
		t.attach()
	}
}

// quietAfter is the silence after which a selected connection's path is probed.
const quietAfter = 250 * time.Millisecond

func (t *tenure) probeIfQuiet() {
	if t.c.health.Status(health.Brief).Quiet > quietAfter {
		t.c.health.Probes.Send()
	}
}

func (t *tenure) startMonitors() {
	was := t.monitorsUp
	t.monitorsUp = !t.c.proof.Traits().OwnMonitors || t.active.StartMonitors(t.m.o.Group.View())
	if t.monitorsUp != was {
		t.mailbox.Posted.Raise() // ends the wait that follows
	}
}

// young is phase.Observation.Young.
func (t *tenure) young() bool {
	return t.settings.Standby == Hot && t.c.health.Status(health.Brief).Path.Standby < standbyproof.Trusted
}

// mayLose is phase.Observation.MayLose. Only a standby or the previous link can have events that this node
// lacks. The proof of a link with an overdue probe shows nothing about the events since it fell silent.
func (t *tenure) mayLose(v *fsm.State) bool {
	sw, _ := v.Switch(t.leader.sw)
	if !t.m.placer.Leads() || sw.GetEpoch() == 0 {
		return false
	}
	s, handover := t.c.health.Status(health.WithBacklog), t.handover(v)
	inDoubt := s.Probe == health.Overdue || s.Silent
	if !t.hasStandbyEvents() {
		return inDoubt && handover.StillRead
	}
	return inDoubt || t.c.proof.MayLose(v, handover, s.Path)
}

// hasStandbyEvents reports whether the switch's standbys buffer its events. A softswitch's do so even if warm.
func (t *tenure) hasStandbyEvents() bool {
	return t.settings.Standby == Hot || t.settings.Standby == Warm && t.c.proof.Traits().KeepsEvents
}

// handover describes the end of the previous link to the proof.
func (t *tenure) handover(v *fsm.State) standbyproof.Claim {
	sw, _ := v.Switch(t.leader.sw)
	old, _ := v.Link(sw.GetLink())
	return standbyproof.Claim{
		Resumed:    t.earlier != nil,
		HandedOver: t.state.Handover == phase.Overlapped,
		StillRead:  old.GetUp() && t.m.mayRead(old),
	}
}

// consult must precede the claim, after which another node's buffer would belong to an old epoch.
func (t *tenure) consult(ctx context.Context) error {
	sw, configured := t.m.o.Group.View().Switch(t.leader.sw)
	if !configured { // the claim fails with the reason
		return nil
	}
	t.probeIfQuiet()
	for began := time.Now(); ; clock.Sleep(ctx, placement.SurveyEvery) {
		if err := t.m.placer.Consult(ctx, sw, t.state.Handover == phase.Overlapped, t.c.linksToAwait()); err != nil {
			return err
		}
		if err := t.c.conn.Err(); err != nil {
			return err
		}
		if t.otherLinkCovers() {
			return errOtherCovers
		}
		if !t.awaitsResponse(time.Since(began)) {
			return nil
		}
	}
}

// otherLinkCovers reports whether a new selection would avoid the gap that this one leaves. A link that was selected
// during a silence shows only afterwards whether it has kept its monitors. The placer cannot notice that,
// because it compares the best link of each node.
func (t *tenure) otherLinkCovers() bool {
	covers := t.earlier != nil || t.c.proof.Continues(t.m.o.Group.View())
	if covers || t.state.Handover != phase.Abrupt || t.c.composite() != nil {
		return false
	}
	return slices.ContainsFunc(t.leader.ranked(), func(l *link) bool {
		s := l.status(health.WithCover)
		works := s.May(health.TakeOver) && !s.IsUnresponsive() && !s.Eventless
		return works && s.Role.StandsBy() && s.Covers
	})
}

// awaitsResponse reports whether the claim must wait for the switch. The surveys close a link without a response
// if the switch responds on another.
//
// A claim ends the previous link. While that may be read, as by a node that is partitioned together with the
// switch, it can have the only copy of the events. Otherwise the claim comes soon, because it ends linger.
func (t *tenure) awaitsResponse(waited time.Duration) bool {
	if t.c.Silence().Holding && t.handover(t.m.o.Group.View()).StillRead {
		return waited < silence.Longest
	}
	return t.c.health.Status(health.Brief).Probe != health.Answered && waited < t.settings.ConnectTimeout
}

// claim starts the connection's epoch, and commits the events that the Raft log lacks.
func (t *tenure) claim(ctx context.Context) error {
	before := t.m.o.Group.View()
	sw, ok := before.Switch(t.leader.sw)
	if !ok {
		return fmt.Errorf("switch %s is no longer configured", t.leader.sw)
	}
	handover := t.handover(before)
	claim := &fsmpb.ClaimLink{Switch: t.leader.sw, Link: t.c.link.name, Node: t.m.o.NodeID, Term: t.leader.term}
	claim.Servers = t.c.composite() != nil
	result, err := t.m.propose(ctx, "claim link", &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}})
	if err != nil {
		return fmt.Errorf("make link %s the active link: %w", t.c.link.name, err)
	}
	t.closeEarlierEpoch()
	t.epoch = result.ID
	t.leader.lastEnd = phase.Abrupt
	inheritance := t.ownInheritance(sw, result.Replaced)
	gaps := t.sink.Open(factsink.Epoch{Number: t.epoch, Before: before, Claim: handover, Inheritance: inheritance, Status: t.c.conn.Status()})
	t.attach() // only now, because a driver may have kept more facts than the sink can buffer
	if handover.HandedOver {
		t.m.o.Timeline.Mark(failover.Overlapped, t.leader.sw)
	}
	t.m.o.Timeline.Mark(failover.Claimed, t.leader.sw)
	t.active.Begin()
	if sw.Epoch == 0 || inheritance != nil {
		gaps = 0
	}
	t.m.o.Timeline.Gaps(t.leader.sw, gaps)
	t.log.Info("link claimed", "epoch", t.epoch, "term", t.leader.term, "before", sw.Epoch, "of", t.previous.claimed.GetNode(), "devices_with_gap", gaps)
	return nil
}

// ownInheritance returns the fact by which a reselected connection keeps its monitors and call IDs, or
// nil. Only the claim's result shows whether another leader's claim came between its two epochs.
func (t *tenure) ownInheritance(sw *fsm.Switch, replaced uint64) *fsmpb.Fact {
	if t.earlier == nil || t.earlier.sink.Epoch() != replaced {
		return nil
	}
	inheritance := &fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), NameEpoch: fsm.NameEpoch(sw)}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: inheritance}}
}

// restoreStandby fails if the connection has no buffer to keep, or if a hot standby could not account for its
// monitors.
func (t *tenure) restoreStandby() error {
	h := t.standby
	if h == nil {
		return t.restoreSoftswitchStandby()
	}
	h.running.Wait()
	t.mailbox.Run()
	devices, settled := t.active.RequestedMonitors()
	if !settled {
		return errDeposed
	}
	for _, device := range devices {
		h.monitors.adopt(device)
	}
	if !t.c.restoreStandby(h) {
		return errDeposed
	}
	return nil
}

// restoreSoftswitchStandby keeps a connection whose driver buffers the events until a claim.
func (t *tenure) restoreSoftswitchStandby() error {
	if t.attached || !t.c.proof.Traits().KeepsEvents {
		return errDeposed
	}
	t.c.health.Probes.Watch(nil)
	t.sink.Close()
	if !t.c.restoreStandby(nil) {
		return errDeposed
	}
	return nil
}

// discard pauses at the end, so that a claim that keeps failing is not repeated at once.
func (t *tenure) discard(ctx context.Context, reason error) {
	t.closeEarlierEpoch()
	t.sink.Close()
	t.c.close(nil)
	t.log.Info("cannot make this link the active link", "reason", reason)
	clock.Sleep(ctx, selection.MinPause)
}
