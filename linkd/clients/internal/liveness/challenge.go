package liveness

// challengePhase is the evidence for which a challenge waits. The client design has the diagram. The
// challenge has no timeout here: the other connection takes the session when its own expires.
type challengePhase uint8

const (
	unchallenged challengePhase = iota
	// awaitingResponse has sent a request to the client.
	awaitingResponse
	// awaitingProgress has queued that request behind a backlog, so it suffices that the client reads on.
	awaitingProgress
)

// Holder describes a client at the moment when its session is challenged.
type Holder struct {
	// Dismissed is true if it has received a status that makes it leave this node.
	Dismissed bool
	// Backlogged is true if its feed is paused until it reads more.
	Backlogged bool
}

// Evidence is an observation that may prove that a client is alive.
type Evidence uint8

const (
	// Message is any message from the client.
	Message Evidence = iota
	// Written means that the socket has accepted more output. An empty socket does so for a dead client too.
	Written
	// Acknowledged means that the host of a TCPOnly client has acknowledged all output.
	Acknowledged
)

// Challenge decides what follows another connection's claim to the client's session.
func (s *State) Challenge(h Holder) Action {
	switch {
	case h.Dismissed:
		return Yield
	case h.Backlogged:
		s.challenge = awaitingProgress
	default:
		s.challenge = awaitingResponse
	}
	return Ping
}

// Challenged reports whether a challenge waits for evidence.
func (s *State) Challenged() bool { return s.challenge != unchallenged }

// Prove takes evidence, and reports whether it ends a challenge. The caller must then commit that.
func (s *State) Prove(e Evidence) bool {
	if s.challenge == unchallenged || e == Written && s.challenge != awaitingProgress {
		return false
	}
	s.challenge = unchallenged
	return true
}
