package liveness

import "time"

// State is the liveness of one client. The zero value is that of a new connection.
type State struct {
	// missed counts the heartbeats that were sent since the client's last message.
	missed int
	// heartbeatDue is when Heartbeat acts next if the client stays silent. Zero means never.
	heartbeatDue time.Time
	// probeDue is when the next probe is sent. It is zero while none is needed.
	probeDue time.Time
	// responses is the client's number of responses at the last call of Responded.
	responses uint64
	// challenge is unchallenged unless another connection waits for proof that this client is alive.
	challenge challengePhase
}

// Action is the work that a decision requires.
type Action uint8

// The actions. All after Ping end the connection.
const (
	None Action = iota
	// Ping sends a request to which the client should respond.
	Ping
	// CloseSilent disconnects a peer that has never sent a message.
	CloseSilent
	// Reject disconnects a client that may not use the listener.
	Reject
	// Expire ends a session whose client has not reset its timer.
	Expire
	// CloseIdle disconnects a client after the idle timeout that it has chosen.
	CloseIdle
	// CloseUnresponsive disconnects a client that has missed too many heartbeats.
	CloseUnresponsive
	// Yield leaves the session to the connection that has challenged it.
	Yield
)

// WakeAt returns when a decision is due although nothing has changed, or zero.
func (s *State) WakeAt() time.Time { return Earlier(s.heartbeatDue, s.probeDue) }

// Earlier returns the earlier of two deadlines. Zero means never.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func expired(deadline, now time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }
