package asterisk

import (
	"strings"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

// Most events are dialplan steps, which show only the time and their channel's place. Of consecutive
// steps at one place, a model needs the first and the last VarSet. The server finds them for all links.

// steps are the dialplan steps that directly follow a VarSet at its place, in the order of their times.
type steps struct {
	place   dialplanPlace
	events  []*ami.Message
	lastSet int        // the index of the last VarSet; 0 if there is none
	until   time.Time  // of the last event
	needed  []*summary // of the events from lastSet on
}

type dialplanPlace struct{ channel, state, context, exten string }

func placeOf(m *ami.Message) dialplanPlace {
	return dialplanPlace{m.Get("Uniqueid"), m.Get("ChannelStateDesc"), m.Get("Context"), m.Get("Exten")}
}

// isStep reports whether an event is a Newexten, or sets a variable that no link reads.
func (t *audience) isStep(m *ami.Message) bool {
	if m.Event() != "VarSet" {
		return m.Event() == "Newexten"
	}
	name := strings.TrimLeft(m.Get("Variable"), "_")
	return !isInterpreted(name) && !t.variables[name]
}

// stepsAfter returns the empty steps that follow one; nil if it is no VarSet.
func stepsAfter(m *ami.Message) *steps {
	if m.Event() != "VarSet" {
		return nil
	}
	return &steps{place: placeOf(m), until: m.Time()}
}

// continuesWith reports whether a step may be added. s may be nil.
func (s *steps) continuesWith(m *ami.Message) bool {
	return s != nil && s.place == placeOf(m) && !m.Time().Before(s.until)
}

func (s *steps) add(m *ami.Message) {
	if m.Event() == "VarSet" {
		s.lastSet = len(s.events)
	}
	s.events, s.until = append(s.events, m), m.Time()
}

// summarise completes the steps before they are delivered.
func (s *steps) summarise() {
	for _, m := range s.events[s.lastSet:] {
		s.needed = append(s.needed, summarise(m))
	}
}

// takeSteps handles the steps that the model needs. The caller must hold the event lock.
func (c *Conn) takeSteps(s *steps) {
	if !c.MaySkip(s.until) {
		for _, m := range s.events[:s.lastSet] {
			c.event(m)
		}
	}
	for _, event := range s.needed {
		c.Model.event = event
		c.event(event.of)
	}
}
