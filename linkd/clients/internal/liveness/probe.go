package liveness

import "time"

// ProbeAfter is how long an event stays unconfirmed before a probe follows it, so that a burst needs only one.
const ProbeAfter = time.Second

// Responded takes the client's number of responses so far, and reports whether it has grown. The wait for
// the next probe then starts again.
func (s *State) Responded(total uint64) bool {
	if total == s.responses {
		return false
	}
	s.responses, s.probeDue = total, time.Time{}
	return true
}

// Probe decides whether to send a probe. needed means that the client has unconfirmed events, and may be
// probed. A probe without a response is repeated only after repeat: a lagging client that writes twice
// to a dead node gets an error, and stops reading.
func (s *State) Probe(needed bool, repeat time.Duration, now time.Time) Action {
	switch {
	case !needed:
		s.probeDue = time.Time{}
	case s.probeDue.IsZero():
		s.probeDue = now.Add(ProbeAfter)
	case expired(s.probeDue, now):
		s.probeDue = now.Add(repeat)
		return Ping
	}
	return None
}
