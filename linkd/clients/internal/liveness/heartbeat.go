package liveness

import "time"

// HandshakeLimit is how long a client has for its first message, including the TLS handshake.
const HandshakeLimit = 5 * time.Second

// Observation is what the connection knows of its client at one step.
type Observation struct {
	// Opened is when the connection was accepted.
	Opened time.Time
	// Received is when the client's last message arrived. It is zero before the first.
	Received time.Time
	// Rejected is true if the client may not use the listener, unless it introduces itself as another.
	Rejected bool
	// Blocked is true while this node does not read the socket. The silence is then not the client's.
	Blocked bool
	// TCPOnly is true if the client need not respond, so that TCP decides whether it is alive.
	TCPOnly bool

	// Expires is the end of the session's timer, or zero.
	Expires time.Time
	// Idle is the silence that ends the connection, or 0.
	Idle time.Duration
	// Interval is the silence before each heartbeat. With 0, none is sent.
	Interval time.Duration
	// Misses is how many heartbeats may go without a response. Any message is a response.
	Misses int
}

// Heartbeat decides what follows the client's silence.
func (s *State) Heartbeat(o Observation, now time.Time) Action {
	if o.Received.IsZero() || o.Rejected {
		return s.handshake(o, now)
	}
	if now.Sub(o.Received) < o.Interval {
		s.missed = 0
	}
	idle, beat := o.afterSilence(o.Idle), s.nextBeat(o)
	action := None
	switch {
	case expired(o.Expires, now):
		action = Expire
	case o.Blocked:
	case expired(idle, now):
		action = CloseIdle
	case !expired(beat, now):
	case s.missed >= o.Misses && !o.TCPOnly:
		action = CloseUnresponsive
	default:
		s.missed++
		action, beat = Ping, s.nextBeat(o)
	}
	s.heartbeatDue = Earlier(o.Expires, Earlier(idle, beat))
	return action
}

// AwaitsHeartbeat reports whether a heartbeat had no response at the last step.
func (s *State) AwaitsHeartbeat() bool { return s.missed > 0 }

// handshake limits the stay of a peer that is not an accepted client yet.
func (s *State) handshake(o Observation, now time.Time) Action {
	s.heartbeatDue = o.Opened.Add(HandshakeLimit)
	switch {
	case now.Before(s.heartbeatDue):
		return None
	case o.Received.IsZero():
		return CloseSilent
	}
	return Reject
}

func (s *State) nextBeat(o Observation) time.Time {
	return o.afterSilence(time.Duration(s.missed+1) * o.Interval)
}

// afterSilence returns when the client has been silent for d, or zero if d is not positive.
func (o Observation) afterSilence(d time.Duration) time.Time {
	if d <= 0 {
		return time.Time{}
	}
	return o.Received.Add(d)
}
