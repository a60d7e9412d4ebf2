package phase

import "time"

// Observation is what the node knows at one step. The zero value of each field is the uneventful case.
type Observation struct {
	// Result is that of the last transition's actions.
	Result Result
	// Deposed is true once the term in which the connection was selected has ended.
	Deposed bool
	// Broken is true once the connection has closed.
	Broken bool

	// Previous describes the previous link. It is read from Selected to Settling.
	Previous Previous
	// NeedsOverlap is true if the proof gains from waiting while the previous link is read.
	NeedsOverlap bool
	// Proven is true if a claim would leave no gap. It is read only if an interrupted link's node is heard again.
	Proven bool
	// Doubted is true while a probe of this connection has no response.
	Doubted bool
	// Young is true for a hot standby that may lack events which the previous link has yet to commit.
	Young bool
	// MonitorsUp is true if the switch has responded for every wanted monitor.
	MonitorsUp bool
	// Unsettled is true while the proof has not found its place in the previous link's events.
	Unsettled bool
	// Resumed is when the connection's last silence ended, or the present during one. It is read with Unsettled.
	Resumed time.Time
	// BufferFull is true if no further event can be kept for the claim.
	BufferFull bool
	// MayLose is true if another node could have events that the claim would lose. It is read in Assessing.
	MayLose bool

	// Superseded is true once the connection's events can no longer be committed, as after a later claim.
	Superseded bool
	// Reselected is true once this node has selected its draining connection again.
	Reselected bool
	// Isolated is true while this node has been without a leader for the isolation time.
	Isolated bool
	// HasRoom is true if the switch allows other nodes their hot standbys beside this connection.
	HasRoom bool
}

// Result is the result of an action.
type Result int

// The results.
const (
	Succeeded Result = iota
	Failed
	// Replaced ends Serve in favour of another link of this node.
	Replaced
)

// Previous describes the previous link and its node.
type Previous struct {
	Reading Reading
	// Pending is true while a request of its term has no outcome, and has not been passed on.
	Pending bool
	// Unheard is true if its node has missed its Raft heartbeats.
	Unheard bool
	// Interrupted is true if its node has lost leadership through silence, even if it is heard again.
	Interrupted bool
	// Silent is true if its node did not respond to the last probe, which began at ProbedAt.
	Silent   bool
	ProbedAt time.Time
	// Outdated is true if a whole term has passed since its claim. Its node may have restarted since, so
	// an offer proves nothing.
	Outdated bool
}

// mayRespond reports whether it has a pending request, and its node shows no sign of a failure.
func (p Previous) mayRespond() bool {
	return p.Pending && p.Reading != NotRead && !(p.Unheard || p.Interrupted || p.Silent)
}

// Reading says whether the previous link still delivers events.
type Reading int

const (
	// NotRead means that there is no previous link, or that it is closed, or that its process has exited.
	NotRead Reading = iota
	// MayBeRead means that nothing shows its end.
	MayBeRead
	// Offered means that its node has committed to read it until the next claim.
	Offered
)
