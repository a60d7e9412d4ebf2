package clients

import (
	"time"

	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

const (
	// pollEvery is for the conditions that nothing signals: room in the stream, and TCP's acknowledgement.
	pollEvery = 10 * time.Millisecond
	// blockedRetry replaces an expired timer while the client's input waits, which suspends its timeouts.
	blockedRetry = time.Second
)

// pass is what all duties of one pass of the loop see.
type pass struct {
	now time.Time
	// status and settled are the results of SwitchStatus.Normal.
	status  string
	settled bool
}

// served reports whether this node serves the switch through a working link.
func (p pass) served() bool { return p.settled && works(p.status) }

// duty is work that the loop does in every pass, together with its timer.
type duty struct {
	run func(*Conn, pass)
	// due returns when run has work although nothing else has changed, or zero.
	due func(*Conn) time.Time
}

// duties run in this order. The loop has no timers but theirs.
var duties = []duty{
	{(*Conn).releaseHeld, (*Conn).heldDue},
	{(*Conn).reportStatus, (*Conn).statusDue},
	{(*Conn).sendRequests, (*Conn).requestsDue},
	{(*Conn).checkChallenge, (*Conn).challengeDue},
	{(*Conn).disconnectUnserved, (*Conn).unservedDue},
	{(*Conn).checkLiveness, (*Conn).livenessDue},
}

// runDuties does what is due, unless the connection is ending.
func (c *Conn) runDuties(now time.Time) {
	if c.ended == nil {
		c.recognise()
	}
	if c.ended != nil {
		return
	}
	p := pass{now: now}
	p.status, p.settled = c.Switch.Normal()
	for _, d := range duties {
		d.run(c, p)
	}
}

// untilNextDuty returns how long the loop may wait.
func (c *Conn) untilNextDuty() time.Duration {
	var next time.Time
	for _, d := range duties {
		next = liveness.Earlier(next, d.due(c))
	}
	if next.IsZero() {
		return time.Hour
	}
	wait := time.Until(next)
	if wait < 0 && c.in.blocked.Load() {
		return blockedRetry
	}
	return wait
}

// pollIf returns the time of the next poll, or zero if none is needed.
func pollIf(needed bool) time.Time {
	if !needed {
		return time.Time{}
	}
	return time.Now().Add(pollEvery)
}
