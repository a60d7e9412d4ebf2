package sharedset

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// streamOf returns an event's stream, or false if the event is of no use.
func (s *sequencer) streamOf(a *arrival) (stream xsiviews.Stream, wanted bool) {
	stream.Device = s.users.Device(a.user)
	if !s.users.IsTarget(stream.Device, a.user) {
		return stream, false
	}
	p, mayBeExtra := packageOf(a.Data)
	if !mayBeExtra || !s.isExtra(stream.Device, a.Subscription) {
		return stream, !s.isReplaced(stream.Device, a.Subscription) && !isCommitted(s.state, a)
	}
	if a.Data.EventType() == xsi.SubscriptionTerminated {
		s.extras.ended(stream.Device, a.Subscription)
	}
	stream.Package = p
	return stream, p != "" && !s.subs.IsCombined(stream.Device)
}

// packageOf classifies an event. mayBeExtra is false for the events of calls and queues. p is empty if the event has
// no facts, or is not about a package.
func packageOf(data xsi.EventData) (p xsi.Package, mayBeExtra bool) {
	switch data.(type) {
	case *xsi.AgentStateEvent, *xsi.AgentSubscriptionEvent, *xsi.AgentJoinEvent, *xsi.DispositionCodeEvent:
		return xsi.PackageCallCenterAgent, true
	case *xsi.ServiceEvent, *xsi.UnknownEvent, *xsi.SubscriptionTerminatedEvent:
		return xsiviews.ServicePackage(data.EventType()), true
	}
	return "", false
}

// isExtra reports whether a device's calls are known to come by another subscription.
func (s *sequencer) isExtra(device, subscription string) bool {
	own, _ := s.subs.ID(device)
	known := []string{own, s.state.LastEvent(device).Subscription}
	if c := s.counts[xsiviews.Stream{Device: device}]; c != nil {
		known = append(known, c.subscription)
	}
	return len(s.users.Packages(device)) > 1 && cmp.Or(known...) != "" && !slices.Contains(known, subscription)
}

// isReplaced reports whether a device has had events of a subscription's successor, whose first snapshot supersedes
// the older events.
func (s *sequencer) isReplaced(device, subscription string) bool {
	own, ok := s.subs.ID(device)
	if !ok || own == subscription {
		return false
	}
	if c := s.counts[xsiviews.Stream{Device: device}]; c != nil {
		return c.subscription == own
	}
	return s.state.LastEvent(device).Subscription == own
}

// countOf returns the count of an event's subscription. A new subscription ends the count of its stream's last one.
func (s *sequencer) countOf(a *arrival) *sequence {
	old := s.counts[a.Stream]
	if old != nil && old.subscription == a.Subscription {
		old.inherited = false
		return old
	}
	if old != nil {
		s.abandon(old)
	}
	isFirst := old == nil || old.inherited
	if isFirst && s.hasUnreportedGap(a) {
		s.conn.Emit(driver.GapFact(a.Device, "the subscription of device "+a.Device+" was replaced"))
		s.intake.NoteLoss(a.Device)
	}
	c := newCount(a.Stream, xsiviews.Position{Subscription: a.Subscription, Last: s.startOf(a)})
	s.counts[a.Stream] = c
	return c
}

// abandon ends the count of a replaced subscription.
func (s *sequencer) abandon(c *sequence) {
	s.intake.Flush(c.stream)
	for _, a := range c.early {
		s.responses.dismiss(a)
	}
	for _, a := range c.lower {
		s.responses.dismiss(a)
	}
}

// hasUnreportedGap reports whether an earlier leader has made the subscription of a device's first event.
func (s *sequencer) hasUnreportedGap(a *arrival) bool {
	return !a.IsExtra() && !s.subs.HasSolicited(a.Device) && isReplacement(s.state, a.Device, a.Subscription)
}

// isReplacement reports whether a device's last committed event came by another subscription. The leader that made
// this one may have died before it reported the gap between the two.
func isReplacement(state driver.State, device, subscription string) bool {
	last := state.LastEvent(device).Subscription
	return last != "" && last != subscription
}

// startOf returns the number after which a new count begins, given its first event to arrive.
func (s *sequencer) startOf(a *arrival) uint32 {
	switch last := s.state.LastEvent(a.Device); {
	case last.Subscription == a.Subscription && last.Sequence > 0:
		return last.Sequence
	case !a.IsExtra() && a.Number < restartGap && isReplacement(s.state, a.Device, a.Subscription):
		return xsiviews.NumberBefore(1) // its first snapshot would otherwise pass for a restart, and undo later events
	}
	return xsiviews.NumberBefore(a.Number)
}
