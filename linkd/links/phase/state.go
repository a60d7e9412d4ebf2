package phase

import "time"

// State is a connection's progress since its selection.
type State struct {
	Phase Phase
	Setup Setup
	// Handover is final from Assessing on.
	Handover Handover
	// Since is when Phase began.
	Since time.Time
	// Deadline ends the wait of Confirming, AwaitingResponses, AwaitingOffer, Overlapping, Settling, Draining and
	// Isolated. It is zero in the other phases.
	Deadline time.Time
}

// Setup is what never changes after the selection.
type Setup struct {
	// Origin is the phase in which the connection was selected: Standby or Draining.
	Origin Phase
	// Exclusive is true if the switch allows one association, so that the next link must wait for this one's end.
	Exclusive bool
	// These are the link's settings.
	ConnectTimeout, MonitorLag time.Duration
}

// Handover is how much is known about the end of the previous link. Each value implies the one before.
type Handover int

const (
	// Abrupt means that it may have received events that it will not commit.
	Abrupt Handover = iota
	// Complete means that it commits all events that it receives before the claim.
	Complete
	// Overlapped means that it was also read until this connection had all monitors.
	Overlapped
)

// The limits of the waiting phases.
const (
	// OfferWait is how long a new leader waits for the offer of a node that responds.
	OfferWait = 250 * time.Millisecond
	// youngOfferWait replaces it for a young standby. It covers the replacement of a silent connection
	// between the two nodes.
	youngOfferWait = time.Second
	// ResponseWait is how long a link that is being replaced may take to respond to its requests.
	ResponseWait = time.Second
	// overlapLimit is the further time for the monitors.
	overlapLimit = 20 * time.Second
	// SettleTime is how long the previous link has for the events that it read before the last monitor came up.
	SettleTime = 300 * time.Millisecond
	// settleLimit, plus monitor_lag, replaces it while the proof is unsettled.
	settleLimit = 10 * SettleTime
	// DrainLimit is how long a former active link is read without a new claim.
	DrainLimit = 30 * time.Second
	// isolatedLimit replaces it without a quorum, if the switch has room. It is within the life of sessions.
	isolatedLimit = 2 * time.Minute

	// Nothing signals a change of Doubted, Unsettled or Isolated, so they are polled.
	confirmPoll   = 2 * time.Millisecond
	isolationPoll = 100 * time.Millisecond
	settlePoll    = 10 * time.Millisecond
)

// Step is the result of a transition.
type Step struct {
	State
	Actions []Action
	// WakeAt is set if the phase is unchanged. Next is due then, or when the observation changes. After a
	// change of phase it is due at once.
	WakeAt time.Time
}

// enter returns the step to another phase.
func (s State) enter(p Phase, now time.Time, actions ...Action) Step {
	return s.enterUntil(p, now, time.Time{}, actions...)
}

// enterUntil returns the step to a waiting phase.
func (s State) enterUntil(p Phase, now, deadline time.Time, actions ...Action) Step {
	s.Phase, s.Since, s.Deadline = p, now, deadline
	return Step{State: s, Actions: actions}
}

// stay returns the step that remains in the phase.
func (s State) stay(until time.Time, actions ...Action) Step {
	return Step{State: s, Actions: actions, WakeAt: until}
}

func (s State) expired(now time.Time) bool { return !now.Before(s.Deadline) }
