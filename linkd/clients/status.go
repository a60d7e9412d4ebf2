package clients

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

// SwitchStatus is what the client knows of its switch, in ECMA-269's words.
type SwitchStatus struct {
	l      *Listener
	now    string    // the switch's, at the position that the session has come to
	Told   string    // to the client last; empty: nothing, and it is told of no change
	Quiet  bool      // it is told of none until it has said something
	dipped time.Time // since when the link behind it is lost or being taken over
}

// heldResponse waits until a leader is known and no takeover runs, or until it
// has waited long enough: so a T-Server's link selection succeeds
// at its first try.
type heldResponse struct {
	until time.Time
	give  func()
}

// Hold gives an answer as soon as there is something to say.
func (c *Conn) Hold(give func()) {
	c.held = append(c.held, heldResponse{time.Now().Add(holdAnswers), give})
}

// Holds tells whether an answer waits so.
func (c *Conn) Holds() bool { return len(c.held) > 0 }

// releaseHeld sends the held responses once the status has settled, or their time is up.
func (c *Conn) releaseHeld(p pass) {
	held := c.held
	c.held = nil
	for _, h := range held {
		if p.settled || !p.now.Before(h.until) {
			h.give()
		} else {
			c.held = append(c.held, h)
		}
	}
}

func (c *Conn) heldDue() time.Time {
	var due time.Time
	for _, h := range c.held {
		due = liveness.Earlier(due, h.until)
	}
	return due
}

// reportStatus sends a messagesLost that is due, and then the switch's status if the client has another.
func (c *Conn) reportStatus(p pass) {
	s := &c.Switch
	delayed := s.passing(p.status, p.now)
	c.stepLinkGap(p.served(), !delayed && s.Told != p.status)
	c.reportLoss()
	if delayed || s.Quiet || s.Told == "" {
		return
	}
	if s.Told != p.status {
		c.TellStatus(p.status)
	}
}

func (c *Conn) statusDue() time.Time {
	reports := liveness.Earlier(c.ledger.GapDue(), c.ledger.LossDue())
	return liveness.Earlier(reports, c.Switch.passes())
}

// TellStatus has the client told of a status.
func (c *Conn) TellStatus(status string) {
	c.Switch.Told = status
	if status == fsm.StatusMessagesLost {
		c.confirmations.add(1)
		c.batch.countResponse() // so that its delivery is committed soon, and the next connection does not repeat it
	}
	c.dialect.Status(status)
}

// statusIn is a switch's status in the state.
func statusIn(v *fsm.State, sw string) string {
	if s, ok := v.Switch(sw); ok && s.Status != "" {
		return s.Status
	}
	return fsm.StatusDisabled
}

// Serving tells whether this node may say normal.
func (s *SwitchStatus) Serving() bool {
	role := s.l.d.Role
	if role.Leading() || s.l.serve != ServeAny || !role.Live() {
		return role.Leading()
	}
	self, _ := s.l.d.Replica.View().Node(s.l.d.Node)
	return !self.GetDrained()
}

// Normal is the status that the client is told, and whether it will stay so: not while no
// leader is known, a link is lost, a takeover runs or the log is too far behind for another
// client.
func (s *SwitchStatus) Normal() (status string, settled bool) {
	known := s.l.d.Role.LeaderKnown()
	if !s.Serving() {
		return fsm.StatusDisabled, known
	}
	return s.pressed(), known && s.now != fsm.StatusInitializing && s.now != fsm.StatusPartiallyDisabled &&
		!s.l.d.Pressure.Refuses(Attaching)
}

// Welcome is the status that an association begins with. T-Servers take no link that
// begins with another one than normal, and an overload may last: so it is told after
// that, unless the client would be refused now.
func (s *SwitchStatus) Welcome() string {
	status, _ := s.Normal()
	if works(status) && !s.l.d.Pressure.Refuses(Attaching) {
		return fsm.StatusNormal
	}
	return status
}

// pressed is the status of a switch that works, as this node lets its clients use it:
// the log may be further behind than the switch is.
func (s *SwitchStatus) pressed() string {
	switch level := s.l.d.Pressure.Level(); {
	case level == OverloadReached && works(s.now):
		return fsm.StatusOverloadReached
	case level == OverloadImminent && s.now == fsm.StatusNormal:
		return fsm.StatusOverloadImminent
	}
	return s.now
}

// Present is the status for a client that asks: one that may pass isn't told in this way
// either.
func (s *SwitchStatus) Present() string {
	status, _ := s.Normal()
	if s.passing(status, time.Now()) {
		return s.Told
	}
	return status
}

// passing tells whether a status may pass before a client has to hear of it.
func (s *SwitchStatus) passing(status string, now time.Time) bool {
	limit := s.limit(status)
	if limit == 0 {
		s.dipped = time.Time{}
		return false
	}
	if s.dipped.IsZero() {
		s.dipped = now
	}
	return now.Sub(s.dipped) < limit
}

// passes is when the client has to hear of what may pass now; zero: nothing does.
func (s *SwitchStatus) passes() time.Time {
	if s.dipped.IsZero() || s.Quiet {
		return time.Time{}
	}
	status, _ := s.Normal()
	if limit := s.limit(status); limit > 0 {
		return s.dipped.Add(limit)
	}
	return time.Time{}
}

// limit is how long a status may last before a client that was told another one has to
// hear of it: that the link was lost, and that the next one is being taken over. A client
// that is told of it at once leaves, and finds the same node normal again. A link that says
// disabled is left for a spare; a node that doesn't serve says it for itself, at once.
func (s *SwitchStatus) limit(status string) time.Duration {
	switch {
	case status == fsm.StatusDisabled && !s.Serving():
	case (status == fsm.StatusPartiallyDisabled || status == fsm.StatusDisabled) && works(s.Told):
		return holdAnswers
	case status == fsm.StatusInitializing && (works(s.Told) || s.Told == fsm.StatusPartiallyDisabled):
		return holdTakeover
	}
	return 0
}

// works tells whether the switch does its work while it says a status: it goes
// on with requests and events when it is overloaded (ECMA-269 12.2.28).
func works(status string) bool {
	return status == fsm.StatusNormal || status == fsm.StatusOverloadImminent || status == fsm.StatusOverloadReached
}

// Leaves tells whether a client that is told a status may close its connection
// without reading what follows, as a T-Server does with a link that isn't normal.
func Leaves(told string) bool {
	return told == fsm.StatusDisabled || told == fsm.StatusPartiallyDisabled || told == fsm.StatusInitializing
}

// statusChanged judges a change of the switch's status. A status that stays is
// told by settle.
func (c *Conn) statusChanged(k *fsmpb.StatusChange) {
	s := &c.Switch
	tell := s.Told != "" && s.Serving()
	switch k.Status {
	case fsm.StatusOverloadRelieved:
		s.now = fsm.StatusNormal
		if tell && !s.Quiet {
			c.TellStatus(k.Status)
			s.Told = fsm.StatusNormal // it says so
		}
	case fsm.StatusNormal:
		if s.now == k.Status && tell && s.Told == k.Status { // the switch says it after overloadRelieved
			c.TellStatus(k.Status)
		}
		s.now = k.Status
	default:
		s.now = k.Status
	}
}
