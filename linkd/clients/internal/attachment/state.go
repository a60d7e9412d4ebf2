package attachment

// Phase is how far a connection has come with its session.
type Phase uint8

// The phases, in their order. Only a failed claim leads back.
const (
	// Unattached has no attachment. A client's spare connection stays here, and takes no session from the
	// connection in use.
	Unattached Phase = iota
	// Claiming has proposed an attachment. Requests wait in the connection's queue.
	Claiming
	// Bound has its attachment, and sends commands. It has not read the attachment's record yet, so the
	// session's records that it reads belong to earlier connections.
	Bound
	// Active has read that record. It delivers the session's records, and commits its positions.
	Active
	// CaughtUp is Active, and has also started the replay of responses to earlier connections' requests.
	CaughtUp
)

// State is one connection's attachment. The zero value is that of a new connection.
type State struct {
	Phase Phase
	// Number identifies the attachment in the Raft log. It is 0 before Bound, and never changes afterwards.
	Number uint64
	// AwaitsService is true from Deferred until Serving, in any phase.
	AwaitsService bool
	// Stopping is true once the client has requested the session's end, in any phase.
	Stopping bool
}

// IsBound reports whether the connection may send the session's commands.
func (s State) IsBound() bool { return s.Phase >= Bound }

// IsActive reports whether the session's records in the feed are for this connection.
func (s State) IsActive() bool { return s.Phase >= Active }

// Observation is something that has happened to the connection's session.
type Observation struct {
	Kind Kind
	// Number is the attachment that Granted or DetachRead names.
	Number uint64
}

// Kind is the kind of an Observation.
type Kind uint8

// The kinds.
const (
	// Needed means that a request needs the session now.
	Needed Kind = iota
	// Deferred means that the session is needed as soon as this node serves.
	Deferred
	// Serving means that this node serves clients.
	Serving
	// Granted means that the attachment is committed. Both the proposal's result and the feed report it, in
	// either order.
	Granted
	// Failed means that the claim has returned an error. It may be committed nevertheless.
	Failed
	// AttachRead means that the feed has reached the attachment's record. The caller observes Granted first.
	AttachRead
	// ReplayStarts means that a replay starts for a client that accepts late responses.
	ReplayStarts
	// DetachRead means that the feed has reached the end of one of the session's attachments.
	DetachRead
	// EndRead means that the feed has reached the end of the session.
	EndRead
	// StopRequested means that the client ends its session.
	StopRequested
)

// Action is the work that a transition requires.
type Action uint8

// The actions.
const (
	None Action = iota
	// Claim proposes an attachment. Granted or Failed follows.
	Claim
	// RejectQueued rejects the requests that have waited for the claim.
	RejectQueued
	// OpenStream opens the attachment's stream of commands, and sends the queued ones.
	OpenStream
	// Activate takes over the session's position, and resumes a session that was requested by its ID.
	Activate
	// ReplayResponses includes the responses to earlier connections' requests in the replay.
	ReplayResponses
	// ProposeEnd commits the session's end, responds to the client and closes the connection.
	ProposeEnd
	// Close closes the connection, which has lost its session.
	Close
)
