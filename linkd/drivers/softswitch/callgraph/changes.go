package callgraph

import "slices"

// changes are the objects that may have changed since their notes were taken. A nil *changes stands
// for all of them, and records nothing.
type changes struct {
	channels map[*Channel]bool
	calls    map[*Call]bool
	timers   []timerChange // in order

	lastChannel *Channel // the last ones that were added: an event touches the same few again and again
	lastCall    *Call

	urgent     bool
	newCalls   []*Call  // that HasUrgentChanges has not judged since they changed
	newDevices []string // of such timers
}

type timerChange struct {
	timer
	runs bool // false: it has ended
}

// maxUnjudged bounds newCalls and newDevices. More changes than that count as urgent.
const maxUnjudged = 64

// channel records a channel and its call.
func (s *changes) channel(c *Channel) {
	if s == nil || c == nil {
		return
	}
	if c != s.lastChannel {
		s.channels[c], s.lastChannel = true, c
	}
	s.call(c.Call)
}

// call records a call and its channels.
func (s *changes) call(c *Call) {
	if s == nil || c == nil {
		return
	}
	if c != s.lastCall {
		s.calls[c], s.lastCall = true, c
	}
	s.urgent = s.urgent || len(s.newCalls) >= maxUnjudged
	if !s.urgent && !slices.Contains(s.newCalls, c) {
		s.newCalls = append(s.newCalls, c)
	}
}

func (s *changes) timer(t timer, runs bool) {
	if s == nil {
		return
	}
	if last := len(s.timers) - 1; last >= 0 && s.timers[last].isEarlierFormOf(t) {
		s.timers = s.timers[:last]
	}
	s.timers = append(s.timers, timerChange{t, runs})
	s.urgent = s.urgent || len(s.newDevices) >= maxUnjudged
	if !s.urgent && t.device != "" {
		s.newDevices = append(s.newDevices, t.device)
	}
}

func (s *changes) any() bool { return s == nil || len(s.channels)+len(s.calls)+len(s.timers) > 0 }

// hasten makes the changes urgent, whichever tenant they concern.
func (s *changes) hasten() {
	if s != nil {
		s.urgent = true
	}
}

// HasUrgentChanges reports whether the changes since the last checkpoint may concern this switch. Those
// within the calls of its neighbours do not.
func (g *Graph) HasUrgentChanges() bool {
	s := g.changed
	if s == nil || s.urgent {
		return true
	}
	_, neighbours := g.Neighbours.current()
	s.urgent = neighbours == nil || slices.ContainsFunc(s.newCalls, (*Call).mayBeOwn) || slices.ContainsFunc(s.newDevices, g.Wanted)
	s.newCalls, s.newDevices = s.newCalls[:0], s.newDevices[:0]
	return s.urgent
}

// mayBeOwn reports whether a call has been reported, or has a channel that may be this switch's.
func (c *Call) mayBeOwn() bool {
	if c.via != "" || c.followed || c.Crosses() {
		return true
	}
	return slices.ContainsFunc(c.Channels, func(x *Channel) bool { return !x.isBeyond() })
}
