package clients

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

// SwitchStatus is the system status of ECMA-269, as one client sees it.
type SwitchStatus struct {
	l        *Listener
	now      string    // the switch's status as of the feed's cursor
	Told     string    // the last status that was sent; while it is empty, no change is sent
	Quiet    bool      // no change is sent before the client's first message
	degraded time.Time // since when a worse status is delayed, or zero
}

// heldResponse waits for the end of a failover, so that a T-Server's first attempt to select the link
// succeeds.
type heldResponse struct {
	until   time.Time
	respond func()
}

// Hold calls respond once the status has settled, or after a second.
func (c *Conn) Hold(respond func()) {
	c.held = append(c.held, heldResponse{time.Now().Add(holdLimit), respond})
}

// Holds reports whether a response from Hold is waiting.
func (c *Conn) Holds() bool { return len(c.held) > 0 }

// releaseHeld sends the held responses once the status has settled, or their time is up.
func (c *Conn) releaseHeld(p pass) {
	held := c.held
	c.held = nil
	for _, h := range held {
		if p.settled || !p.now.Before(h.until) {
			h.respond()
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
	delayed := s.delays(p.status, p.now)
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
	return liveness.Earlier(reports, c.Switch.delayEnd())
}

// TellStatus sends a system status to the client.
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

// Serving reports whether this node serves the listener's clients.
func (s *SwitchStatus) Serving() bool {
	role := s.l.d.Role
	if role.Leading() || s.l.serve != ServeAny || !role.Live() {
		return role.Leading()
	}
	self, _ := s.l.d.Replica.View().Node(s.l.d.Node)
	return !self.GetDrained()
}

// Normal returns the status for the client. It is not settled during an election, a link's loss or failover,
// or an overload that rejects new sessions.
func (s *SwitchStatus) Normal() (status string, settled bool) {
	known := s.l.d.Role.LeaderKnown()
	if !s.Serving() {
		return fsm.StatusDisabled, known
	}
	return s.withOverload(), known && s.now != fsm.StatusInitializing && s.now != fsm.StatusPartiallyDisabled &&
		!s.l.d.Pressure.Refuses(Attaching)
}

// Welcome returns the first status of an association. T-Servers accept only normal, so an overload is reported
// afterwards, unless it would reject the client.
func (s *SwitchStatus) Welcome() string {
	status, _ := s.Normal()
	if works(status) && !s.l.d.Pressure.Refuses(Attaching) {
		return fsm.StatusNormal
	}
	return status
}

// withOverload returns the switch's status, including this node's own overload.
func (s *SwitchStatus) withOverload() string {
	switch level := s.l.d.Pressure.Level(); {
	case level == OverloadReached && works(s.now):
		return fsm.StatusOverloadReached
	case level == OverloadImminent && s.now == fsm.StatusNormal:
		return fsm.StatusOverloadImminent
	}
	return s.now
}

// Present returns the status for a client that requests it. A delayed status is not revealed.
func (s *SwitchStatus) Present() string {
	status, _ := s.Normal()
	if s.delays(status, time.Now()) {
		return s.Told
	}
	return status
}

// delays reports whether a status is still withheld, and starts or clears that delay.
func (s *SwitchStatus) delays(status string, now time.Time) bool {
	limit := s.maxDelay(status)
	if limit == 0 {
		s.degraded = time.Time{}
		return false
	}
	if s.degraded.IsZero() {
		s.degraded = now
	}
	return now.Sub(s.degraded) < limit
}

// delayEnd returns when the delayed status must be sent, or zero.
func (s *SwitchStatus) delayEnd() time.Time {
	if s.degraded.IsZero() || s.Quiet {
		return time.Time{}
	}
	status, _ := s.Normal()
	if limit := s.maxDelay(status); limit > 0 {
		return s.degraded.Add(limit)
	}
	return time.Time{}
}

// maxDelay returns how long a status is withheld. A link's loss or failover is usually brief, and its report
// would make the client leave. A node that does not serve reports that at once.
func (s *SwitchStatus) maxDelay(status string) time.Duration {
	switch {
	case status == fsm.StatusDisabled && !s.Serving():
	case (status == fsm.StatusPartiallyDisabled || status == fsm.StatusDisabled) && works(s.Told):
		return holdLimit
	case status == fsm.StatusInitializing && (works(s.Told) || s.Told == fsm.StatusPartiallyDisabled):
		return failoverLimit
	}
	return 0
}

// works reports whether a switch with some status handles requests and events. An overloaded one does
// (ECMA-269 12.2.28).
func works(status string) bool {
	return status == fsm.StatusNormal || status == fsm.StatusOverloadImminent || status == fsm.StatusOverloadReached
}

// Leaves reports whether a status may make a client close its connection without reading further, as a
// T-Server does.
func Leaves(told string) bool {
	return told == fsm.StatusDisabled || told == fsm.StatusPartiallyDisabled || told == fsm.StatusInitializing
}

// statusChanged takes a change of the switch's status from the feed. It sends only the end of an overload;
// reportStatus sends lasting statuses.
func (c *Conn) statusChanged(k *fsmpb.StatusChange) {
	s := &c.Switch
	reports := s.Told != "" && s.Serving()
	switch k.Status {
	case fsm.StatusOverloadRelieved:
		s.now = fsm.StatusNormal
		if reports && !s.Quiet {
			c.TellStatus(k.Status)
			s.Told = fsm.StatusNormal // overloadRelieved implies it
		}
	case fsm.StatusNormal:
		if s.now == k.Status && reports && s.Told == k.Status { // the switch sends it after overloadRelieved
			c.TellStatus(k.Status)
		}
		s.now = k.Status
	default:
		s.now = k.Status
	}
}
