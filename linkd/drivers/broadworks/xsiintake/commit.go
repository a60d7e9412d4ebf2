package xsiintake

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// mapEvent turns an event into facts, and sends them to the Raft log.
func (in *Intake) mapEvent(e *Event) {
	e.phase = finished
	failover := in.observe(e)
	in.prepareViews(e)
	in.noteLag(e)
	expected := in.takeOverdue(e)
	facts := in.views.Map(e.Device, e.Data)
	var snapshot *fsmpb.DeviceSnapshot
	if len(facts) > 0 {
		snapshot = facts[0].GetDeviceSnapshot()
	}
	if snapshot != nil {
		snapshot.Began = min(in.o.Subs.SnapshotBegan(e.Device), e.Ordinal) // it may have waited for older events
	}
	in.views.SetPosition(e.Stream, e.Position)
	in.propose(e, facts)
	in.requestSnapshots(e, failover)
	in.reportCauses(e, expected)
	if snapshot != nil {
		in.o.Subs.SnapshotMapped(e.Device)
	}
}

// prepareViews applies what an event shows of its subscription, apart from its content.
func (in *Intake) prepareViews(e *Event) {
	if e.Follows == FormerCount || e.Data.EventType() == xsi.Unreadable {
		in.noteGap(e.Device)
	}
	switch kind := e.Data.EventType(); {
	case xsiviews.IsResync(kind):
		in.recheckServices(e.Device)
	case kind == xsi.SubscriptionTerminated:
		in.End(e.Device, e.Subscription)
	}
}

// requestSnapshots follows the facts of an event that shows a loss. failover is the result of observe.
func (in *Intake) requestSnapshots(e *Event, failover *fsmpb.Fact) {
	switch {
	case failover != nil:
		in.reportFailover(failover)
	case e.Data.EventType() == xsi.Unreadable:
		in.conn.Emit(driver.GapFact(e.Device, "the server sent an event that cannot be read"))
	case e.Follows == FormerCount && !e.IsSnapshot():
		in.conn.Emit(driver.ResyncFact(e.Device, restartedText))
	case xsiviews.IsResync(e.Data.EventType()) && !in.signs.isResting(time.Now()):
		// Its snapshot lacks the agent's state. A server that has just failed over is spared the request.
		in.conn.Emit(driver.ResyncFact(e.Device, "the server lost updates of device "+e.Device))
	}
}

// Repeat takes an event that later ones have overtaken, and of which an earlier leader may have committed only
// the first facts.
func (in *Intake) Repeat(e *Event) { in.propose(e, in.views.MapAgain(e.Device, e.Data)) }

// propose labels an event's facts, so that the state recognises them if they come again, and sends them to the Raft log.
func (in *Intake) propose(e *Event, facts []*fsmpb.Fact) {
	if len(facts) == 0 {
		facts = []*fsmpb.Fact{{}} // the state must know its number
	}
	driver.MarkReceived(e.At, facts...)
	sum := in.o.Checksum(e.Data)
	followsLoss := e.Follows != Predecessor || xsiviews.IsResync(e.Data.EventType()) || e.Data.EventType() == xsi.Unreadable
	for i, f := range facts {
		f.Event, f.Part, f.Last = e.ID, uint32(i+1), i == len(facts)-1
		f.Target, f.TextSum, f.Restarted = e.Device, sum, followsLoss
		if !e.IsExtra() {
			f.Subscription, f.Sequence = e.Subscription, e.Number
		}
		if agent := f.GetAgent(); agent.GetType() == fsmpb.EventType_AGENT_LOGGED_OFF && agent.Group == "" {
			in.o.LoggedOff(e.Device)
		}
	}
	for _, f := range in.views.WithNotes(e.Device, facts) {
		in.conn.Emit(f)
	}
	if e.Settled == nil {
		return
	}
	mark := new(commitMark)
	in.lastCommits[e.Device] = mark
	in.conn.Sink.AfterApplied(func(applied bool) {
		mark.settle(applied)
		e.Settled(applied)
	})
}
