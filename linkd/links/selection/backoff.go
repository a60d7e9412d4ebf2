package selection

import "time"

// MinPause is the pause after a link's first failure while no other link works.
const MinPause = 250 * time.Millisecond

// Backoff is a link's record of failures. A failure is a failed attempt or a lost connection.
type Backoff struct {
	// Failures counts them since the last connection that lasted.
	Failures int
	// drops is what Failures will be after the loss of the latest connection.
	drops int
}

// Failure describes one failure.
type Failure struct {
	// Lasted is the time since the attempt began.
	Lasted time.Duration
	// OtherWorks is true if this node leads, and has another working link to the switch.
	OtherWorks bool
	// Jitter is a random number in [0, 1).
	Jitter float64
	// These are the link's settings.
	RestartDelay, ReconnectMax time.Duration
}

// Connected returns the record after a successful attempt. Only connections that were lost early still
// count, because the attempts during an outage say nothing about the new one.
func (b Backoff) Connected() Backoff {
	failures := min(b.Failures, b.drops)
	return Backoff{Failures: failures, drops: failures + 1}
}

// Failed returns the record after a failure, and the pause before the next attempt. The pause doubles
// with each failure. A connection that lasted is reopened at once, unless another link works.
func (b Backoff) Failed(f Failure) (Backoff, time.Duration) {
	lasted := f.Lasted > f.ReconnectMax
	if lasted {
		b = Backoff{drops: min(b.drops, 1)}
	}
	doublings := min(b.Failures, 20)
	b.Failures++
	switch {
	case f.OtherWorks:
		pause := min(f.RestartDelay<<doublings, max(f.RestartDelay, f.ReconnectMax))
		return b, pause + time.Duration(f.Jitter*float64(pause/4))
	case lasted:
		return b, 0
	}
	pause := min(MinPause<<doublings, f.ReconnectMax)
	return b, pause/2 + time.Duration(f.Jitter*float64(pause/2))
}
