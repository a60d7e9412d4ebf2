package hotstandby

import (
	"strings"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// SubscriptionOf returns the ID that stands for all of a node's own subscriptions to a user. It is the same on every
// node, so the state's sequence numbers and the notes stay valid when another node takes over.
func SubscriptionOf(user string) string { return ownPrefix + user }

const ownPrefix = "own/"

// Items passes a feed's items to the Intake. They are already acknowledged and in order.
type Items struct {
	o      Options
	conn   *xsp.Conn
	intake *xsiintake.Intake
	// positions has that of each device's last event. It needs the connection's event lock.
	positions map[xsiviews.Stream]xsiviews.Position
}

// NewItems returns Items that await Claim.
func NewItems(o Options, intake *xsiintake.Intake) *Items {
	return &Items{o: o, conn: o.Conn, intake: intake}
}

// Claim continues the last leader's numbers. It must be called with the event lock held, after the Intake's Claim.
func (r *Items) Claim() { r.positions = r.intake.Positions() }

// Read passes on the items that take returns, until it returns none.
func (r *Items) Read(take func() []ownset.Item) {
	for items := take(); len(items) > 0; items = take() {
		for _, item := range items {
			r.conn.HandleMessage(func() { r.enter(item) })
		}
	}
	r.conn.WithEventLock(r.intake.EndReplay)
}

func (r *Items) enter(item ownset.Item) {
	if r.conn.Sink == nil || r.conn.Err() != nil {
		return
	}
	stream := xsiviews.Stream{Device: item.Device}
	switch item.Kind {
	case ownset.Event:
		r.intake.ReplayUntil(item.At)
		if r.o.Users.IsTarget(item.Device, item.User) {
			r.intake.Add(r.eventOf(stream, item))
		}
	case ownset.Barrier:
		if !r.intake.HasWaiting(stream) { // otherwise the standby starts another round
			r.conn.Emit(ownset.BarrierFact(item.Round, item.Device))
		}
	case ownset.Early:
		item.Mark.Ordinal = r.conn.LastOrdinal()
	case ownset.Start:
		r.breakCover(stream)
	case ownset.Gap:
		r.conn.CountAnomaly("gap")
		r.conn.Log.Warn("events are missing: requesting a snapshot", "device", item.Device, "reason", item.Reason)
		r.reportGap(stream, item.Reason)
	case ownset.SequenceReset:
		r.reportGap(stream, "event sequence numbers restarted")
		r.intake.SequenceReset(item.Device)
	case ownset.End:
		r.breakCover(stream)
		r.o.Subs.Disinherit(item.Device) // so that a monitor which has yet to start subscribes again
		r.intake.End(item.Device, SubscriptionOf(item.User))
	}
}

// breakCover maps a device's waiting events, and marks that the next ones do not continue them.
func (r *Items) breakCover(s xsiviews.Stream) {
	r.intake.Flush(s)
	r.conn.Emit(ownset.BreakFact(s.Device))
}

func (r *Items) reportGap(s xsiviews.Stream, reason string) {
	r.breakCover(s)
	r.intake.Gap(s)
	r.conn.Emit(driver.GapFact(s.Device, reason))
}

// eventOf labels an event for the state, which knows each device's last event by a subscription and a number. The
// server's differ between nodes.
func (r *Items) eventOf(s xsiviews.Stream, item ownset.Item) *xsiintake.Event {
	p := r.positions[s]
	if subscription := SubscriptionOf(item.User); p.Subscription != subscription {
		r.intake.Flush(s)
		p = xsiviews.Position{Subscription: subscription, Last: r.o.State.LastEvent(s.Device).Sequence}
	}
	p.Last = xsiviews.NumberAfter(p.Last)
	r.positions[s] = p
	ordinal := r.conn.LastOrdinal()
	if item.Mark != nil {
		ordinal = item.Mark.Ordinal
	}
	return &xsiintake.Event{
		Stream: s, ID: strings.Clone(item.Event.EventID), Subscription: p.Subscription, Number: p.Last, Data: item.Event.Data,
		At: item.At, Ordinal: ordinal, Position: p,
		Undisturbed: r.intake.ClaimedAt().Sub(item.At) >= xsiintake.CauseWait, // its causes arrived before the claim too
	}
}
