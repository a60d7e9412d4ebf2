package clients

import (
	"net"
	"time"

	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

// This file carries out the actions of package liveness.

// checkLiveness sends the heartbeat and the probe that are due.
func (c *Conn) checkLiveness(p pass) {
	c.keepAlive(p.now)
	c.probe(p.now)
}

func (c *Conn) livenessDue() time.Time { return c.liveness.WakeAt() }

// keepAlive sends heartbeats to a silent client, and ends the connection at its timeouts.
func (c *Conn) keepAlive(now time.Time) {
	o := liveness.Observation{
		Opened: c.in.opened, Received: c.in.received(), Rejected: c.access.rejected.Load(), Blocked: c.in.blocked.Load(),
		TCPOnly: c.tcpOnly(), Expires: c.Session.Expires, Idle: c.Idle, Misses: c.l.o.Misses,
	}
	if c.probes() {
		o.Interval = max(c.l.o.Heartbeat, c.confirmations.minInterval())
	}
	c.carryOut(c.liveness.Heartbeat(o, now))
}

// probe requests the confirmation of events when that is due.
func (c *Conn) probe(now time.Time) {
	_, unconfirmed, responses := c.confirmations.state()
	responded := c.liveness.Responded(responses)
	if responded && c.Session.reports != nil {
		c.Session.reports.Sent(1) // so that the confirmed position is committed soon
	}
	needed := unconfirmed && c.probesEvents() && !Leaves(c.Switch.Told) // such a status is itself a probe
	c.carryOut(c.liveness.Probe(needed, c.l.o.Heartbeat, now))
}

// checkChallenge requests a response from the client if another connection has claimed its session.
func (c *Conn) checkChallenge(pass) {
	v := c.View()
	if c.awaitsAcknowledgement() && c.out.arrived() {
		c.proveAlive(liveness.Acknowledged)
	}
	if c.Session.takeChallenge(v) {
		h := liveness.Holder{Dismissed: Leaves(c.Switch.Told) && !c.Unasking, Backlogged: c.paused()}
		c.carryOut(c.liveness.Challenge(h))
	}
}

func (c *Conn) challengeDue() time.Time { return pollIf(c.awaitsAcknowledgement()) }

// awaitsAcknowledgement reports whether a challenge waits for the client's TCP, which must be polled.
func (c *Conn) awaitsAcknowledgement() bool { return c.liveness.Challenged() && c.tcpOnly() }

// proveAlive keeps the client's session if the evidence ends a challenge.
func (c *Conn) proveAlive(e liveness.Evidence) {
	if c.liveness.Prove(e) {
		c.Session.commitAlive()
	}
}

func (c *Conn) carryOut(a liveness.Action) {
	switch a {
	case liveness.Ping:
		c.dialect.Ping()
	case liveness.CloseSilent:
		c.Bad("silent", ErrIdle)
		c.End(ErrIdle)
	case liveness.Reject:
		c.reject()
	case liveness.Expire:
		c.Session.expire()
	case liveness.CloseIdle:
		c.End(ErrIdle)
	case liveness.CloseUnresponsive:
		c.End(errNoAnswer)
	case liveness.Yield:
		c.End(errYielded)
	}
}

// probes reports whether the listener and the protocol allow heartbeats and probes.
func (c *Conn) probes() bool { return c.l.o.Heartbeat > 0 && !c.Unasking }

// probesEvents reports whether a probe follows the client's events.
func (c *Conn) probesEvents() bool { return c.probes() && c.confirmations.minInterval() <= 0 }

// tcpOnly reports whether the client's silence proves nothing, so that TCP decides whether it is alive.
func (c *Conn) tcpOnly() bool { return c.Unasking || c.confirmations.ignored() }

// enableKeepAlive has TCP probe a silent client's host, and close the connection if it does not respond.
func enableKeepAlive(nc net.Conn, every time.Duration, misses int) {
	nc, _ = socketOf(nc)
	if tcp, ok := nc.(*net.TCPConn); ok {
		_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: every > 0, Idle: every, Interval: every, Count: misses})
	}
}
