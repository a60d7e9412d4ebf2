package fsm

import "github.com/holdline/holdline/fsm/fsmpb"

// A switch that wants each of its events answered delivers it again if no answer
// came: after a failover, on another link. It is answered only once it is
// committed, so that nothing is lost, and the state remembers what it heard, so
// that nothing counts twice.

// maxHeard bounds the events that are remembered, over all switches: many times
// as many as can be unanswered at once.
const maxHeard = 16384

// heardBefore tells whether a fact is of an event that was applied before, and
// remembers it if not.
func (src *source) heardBefore(f *fsmpb.Fact) bool {
	if f.Event == "" || len(f.Event) > maxName {
		return false
	}
	seq, ok := src.heardBy.get(heardKey(src.sw, f.Event))
	if !ok {
		src.counters.Heard++
		seq = src.counters.Heard
	}
	if ok && f.Part <= src.heard.at(seq).GetParts() {
		src.counters.RepeatedFacts++
		return true
	}
	src.heard.put(&Heard{Seq: seq, Switch: src.sw, Event: f.Event, Parts: f.Part, Whole: f.Last && src.level >= levelMended})
	for src.heard.len() > maxHeard {
		oldest, _, _ := src.heard.m.Min()
		src.heard.delete(oldest)
	}
	return false
}

func (s *data) heardChanged(old, h *Heard) {
	if h != nil {
		s.heardBy.put(heardKey(h.Switch, h.Event), h.Seq)
	} else {
		s.heardBy.delete(heardKey(old.Switch, old.Event))
	}
}

// comesLate tells whether a fact's event comes after later ones of its subscription:
// then what it tells is over. Otherwise it is the last one from here on.
func (src *source) comesLate(f *fsmpb.Fact) bool {
	if f.Subscription == "" || f.Sequence == 0 || f.Sequence > maxSequence || len(f.Subscription) > maxName {
		return false
	}
	d, ok := src.Device(src.sw, f.Target)
	if !ok || d.Subscription == f.Subscription && d.Sequence == f.Sequence {
		return false
	}
	if d.Subscription == f.Subscription && !f.Restarted && Ahead(d.Sequence, f.Sequence) < 0 {
		src.counters.LateFacts++
		return true
	}
	src.devices.edit(d, func(d *Device) { d.Subscription, d.Sequence = f.Subscription, f.Sequence })
	return false
}

// maxSequence is followed by 1.
const maxSequence = 1<<31 - 1

// Ahead is how far number b of a subscription is ahead of a, which is negative if it
// is behind: the numbers are a circle from 1 to 2147483647.
func Ahead(a, b uint32) int {
	d := int(b) - int(a)
	switch {
	case d > maxSequence/2:
		d -= maxSequence
	case d < -maxSequence/2:
		d += maxSequence
	}
	return d
}

func heardKey(sw, event string) string { return sw + sep + event }

// Heard tells how many facts of an event of a switch were applied, and whether those are
// known to be all.
func (s *State) Heard(sw, event string) (parts uint32, whole bool) {
	h := s.heard.at(s.heardBy.at(heardKey(sw, event))) // no event has number 0
	return h.GetParts(), h.GetWhole()
}

// Needs is the feature level that a node must know to understand a command.
func Needs(c *fsmpb.Command) uint32 {
	switch k := c.Kind.(type) {
	case *fsmpb.Command_PutClient, *fsmpb.Command_DeleteClient:
		return LevelOperators
	case *fsmpb.Command_AdvanceClock:
		return LevelClock
	case *fsmpb.Command_Bootstrap:
		return max(k.Bootstrap.Level, baseLevel)
	case *fsmpb.Command_SignOns, *fsmpb.Command_NodesReached, *fsmpb.Command_AgentReport,
		*fsmpb.Command_BeginIsland, *fsmpb.Command_IslandPart, *fsmpb.Command_EndIsland:
		return LevelSites
	}
	f := c.GetFact()
	switch {
	case f.GetVerbatim() != nil, c.GetClient().GetRequest().GetRelay() != nil, c.GetClient().GetRouteAnswer().GetRelay() != nil:
		return levelRelay
	case f.GetInheritance() != nil:
		return LevelInheritance
	case c.GetChangeAlarms() != nil:
		return LevelOperators
	case f.GetEvent() != "", f.GetCall().GetRenamedFrom() != "", f.GetLost().GetDevice() != "":
		return levelHeard
	}
	for _, s := range f.GetDeviceSnapshot().GetCalls() {
		if s.GetNoControl() || len(s.GetJoined()) > 0 {
			return levelHeard
		}
	}
	return baseLevel
}

// overtaken reports whether a device's own event would take its connection x back to the start of a
// call. Events are ordered only within a subscription, so other users' events may have joined the
// device's consultation to a call that it has yet to report. Delivered on hold is a recall.
func (src *source) overtaken(e *fsmpb.CallEvent, x *Connection) bool {
	if src.level < levelLagging || !src.sequenced || x == nil || x.Device != e.Via {
		return false
	}
	return e.Type == fsmpb.EventType_DELIVERED && x.State == fsmpb.ConnectionState_CONNECTED || prompts(e.Type) && x.State == fsmpb.ConnectionState_HOLD
}
