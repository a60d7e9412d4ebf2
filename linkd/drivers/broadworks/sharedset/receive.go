package sharedset

import (
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

const (
	// maxHeld bounds the events that a follower keeps.
	maxHeld = 8192
	// heldEvery is the period of the check of those events.
	heldEvery = 10 * time.Millisecond
	// heldLeast is how long they are kept although another node seems to lead. That node may just have died.
	heldLeast = 250 * time.Millisecond
)

// Acknowledger is the channel that has brought an event.
type Acknowledger interface {
	Acknowledge(event string, status xsi.ResponseStatus)
}

// arrival is an event that awaits its response.
type arrival struct {
	xsiintake.Event
	// user is the event's target.
	user string
	// channel has brought the latest copy. Once the event is pending, responses guards this field.
	channel Acknowledger
	// claim is the switch's claim at the time of arrival.
	claim uint64
	// probed is true if a refresh was requested while it waited for older events.
	probed bool
}

// Receive takes an event from one of the connection's channels.
func (s *Set) Receive(channel Acknowledger, e *xsi.SubscriptionEvent) {
	a := &arrival{channel: channel, user: e.Target(),
		ID: strings.Clone(e.EventID), Subscription: strings.Clone(e.SubscriptionID), Number: uint32(max(e.SequenceNumber, 0)),
		Data: e.Data, At: time.Now()}
	a.claim, _ = s.o.State.Epoch()
	s.o.Subs.CheckTarget(e, s.o.Hoteling)
	s.responses.startDeadline(a)
	s.conn.HandleMessage(func() {
		a.Ordinal = s.conn.LastOrdinal()
		if s.conn.Sink != nil {
			s.sequencer.enter(a)
		} else {
			s.hold(a)
		}
	})
}

// hold keeps an event that has come to a follower, which may be about to lead.
func (s *Set) hold(a *arrival) {
	if isCommitted(s.o.State, a) || len(s.held) >= maxHeld {
		s.sendOn(a)
		return
	}
	s.held = append(s.held, a)
	s.strayed.Raise()
	if len(s.held) == 1 {
		s.conn.Go(s.watchHeld)
	}
}

// sendOn has the server try the next channel, unless the state has the event and only the leader's response was lost.
func (s *Set) sendOn(a *arrival) {
	status := xsi.StatusTryNext
	if isCommitted(s.o.State, a) {
		status = xsi.StatusDelivered
	}
	s.responses.send(a.channel, a.ID, status)
}

// watchHeld sends the held events on as they become due, until none is left.
func (s *Set) watchHeld() {
	for range s.conn.Every(heldEvery) {
		var left int
		s.conn.WithEventLock(func() {
			for len(s.held) > 0 && s.isDue(s.held[0]) {
				s.sendOn(s.held[0])
				s.held = s.held[1:]
			}
			left = len(s.held)
		})
		if left == 0 {
			return
		}
	}
}

// isDue reports whether a held event has waited long enough for this node to lead.
func (s *Set) isDue(a *arrival) bool {
	claim, othersLead := s.o.State.Epoch()
	limit := s.o.Hold
	switch {
	case othersLead && claim != a.claim:
		return true
	case othersLead:
		limit = min(limit, heldLeast)
	}
	return time.Since(a.At) >= limit
}

// watchStrays has the active link probed when this spare receives an event. BroadWorks uses a standby's channel
// only if the leader's fails.
func (s *Set) watchStrays() {
	for {
		select {
		case <-s.strayed:
		case <-s.conn.Done():
			return
		}
		s.conn.SuspectActive()
		s.conn.Sleep(xsp.ProbeEvery)
	}
}

// isCommitted reports whether all facts of an event are known to have been applied.
func isCommitted(state driver.State, a *arrival) bool {
	_, all := state.Applied(a.ID)
	return all
}
