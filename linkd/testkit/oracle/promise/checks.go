package promise

import "time"

// These promises have no exception, and so need no Check:
//
//   - A term has one leader. All nodes commit the same entries, and reach byte-identical states.
//   - A counted vote is on its voter's disk, and no node votes with a damaged log.
//   - The cluster is whole within 90 s of the last repair. Every client then has the switch's calls and states.
//   - A T-Server that has lost an event in a gap receives messagesLost. Each gap is both listed and reported.
//   - A cleared connection does not return.
//   - A request reaches the switch at most once. One that succeeded was executed, and one that was rejected was not.
//   - An edge's client keeps its connection while the edge runs, and receives each committed event once.

// Check is a promise that can have exceptions. A few are waived in every episode. They exist so that the table
// names, and a run counts, all that a judge lets pass.
type Check string

// The events of a T-Server, compared with those that the switch has sent.
const (
	// NoLoss: each monitor receives every event, unaltered. No event is reconstructed, and no loss is reported.
	NoLoss Check = "no loss"
	// InOrder: each monitor receives its events in the switch's order.
	InOrder Check = "in order"
	// NoneOvertaken: an event is delivered even if another monitor's later event of its call arrives first.
	NoneOvertaken Check = "none overtaken"
	// NoSurplus: a station of a switch without CSTA receives no further ring, answer, hold or retrieval.
	NoSurplus Check = "no surplus"
	// ShortReplay: only a new connection repeats events, and only those of the last ReplayTime of the old one.
	ShortReplay Check = "short replay"
	// ShortPause: events pause for no longer than the most disruptive fault of an episode may take.
	ShortPause Check = "short pause"
)

// A loss and its repair.
const (
	// GapStartsInTime and GapEndsInTime bound by how much a lost event may miss a listed gap of its device.
	GapStartsInTime Check = "gap starts in time"
	GapEndsInTime   Check = "gap ends in time"
	// ShortGap: a gap lasts from the last calls before the fault until its last report.
	ShortGap Check = "short gap"
	// ReportIsLast: messagesLost follows the last lost or reconstructed event.
	ReportIsLast Check = "report is last"
	// Settles: no event or report of a fault follows once the cluster is whole.
	Settles Check = "settles"
)

// The legality of each event after the monitor's earlier ones (ECMA-269 17.2). These are the cases that can
// have exceptions; any other illegal event is a violation.
const (
	// LegalNearRepair: an event is legal however soon it follows or precedes a repair.
	LegalNearRepair Check = "legal near a repair"
	// LegalOnConnecting: the first events on a new connection follow from those of the old one.
	LegalOnConnecting Check = "legal on connecting"
	// LegalEnd: a call ends only on a monitor that has seen it begin. The deviation's time is that beginning.
	LegalEnd Check = "legal end"
	// LegalLogon: no agent logs on or off twice, even if the switch itself sends that.
	LegalLogon Check = "legal logon"
)

// The identity of calls. Apart from these cases, one ID always stands for one call on all monitors.
const (
	// SimilarCallsDiffer: two calls of one caller have different IDs, even across a gap.
	SimilarCallsDiffer Check = "similar calls differ"
	// KeepsID: a call keeps its ID across a gap.
	KeepsID Check = "keeps its ID"
	// KeepsMergedCalls: no connection is cleared that continues at the switch, even if its call's transfer or
	// conference fell into a gap.
	KeepsMergedCalls Check = "keeps merged calls"
)

// The messages of every kind of client, compared with those of a control node that never fails.
const (
	// SameMessages: both clients receive equal messages, under a one-to-one mapping of call IDs.
	SameMessages Check = "same messages"
	// SameOrder: the messages of each monitor, call and agent have the same order.
	SameOrder Check = "same order"
	// SameTimes: the times in two messages differ by MaxSkew at most.
	SameTimes Check = "same times"

	// These checks are SameMessages for one kind of message or field.

	SameSwitchStates   Check = "same switch states"   // an application's reports that the switch is down or up
	SamePassingStates  Check = "same passing states"  // an agent's state, if the next one follows at once
	SameAgentHistory   Check = "same agent history"   // with separate servers, an agent's states before its last
	SameUnobservedEnds Check = "same unobserved ends" // the end of a call that has left all DNs
	SameCiscoNames     Check = "same Cisco names"     // the fields by which a Cisco event names its call
	SameCiscoOpening   Check = "same Cisco opening"   // call data and agent states on a new connection
	SameSecrets        Check = "same secrets"         // passwords and dialled digits
)

// The service that clients and operators receive.
const (
	// StaysConnected: a client keeps its connection.
	StaysConnected Check = "stays connected"
	// KeepsMonitors: a client that reconnects gets its cross-reference IDs again.
	KeepsMonitors Check = "keeps monitors"
	// AcceptsMonitors: MonitorStart succeeds.
	AcceptsMonitors Check = "accepts monitors"
	// Resumes: a client that was slow or away receives a replay, and not messagesLost.
	Resumes Check = "resumes"
	// NoPrecaution: a Cisco client receives no SYSTEM_EVENT 5 after a complete replay.
	NoPrecaution Check = "no precaution"
	// ConfirmedOnce: an event that a client has confirmed CommitTime before it disconnects is not replayed.
	ConfirmedOnce Check = "confirmed once"
	// StreamContinues: an application's stream and its webhook have every event of a call, in sequence.
	StreamContinues Check = "stream continues"
	// BusyUntilWrapUp: an application does not see a BroadWorks agent as ready between its call and its wrap-up,
	// or a next state that follows within 250 ms.
	BusyUntilWrapUp Check = "busy until wrap-up"
	// ReadyAfterCall: it does see the agent as ready if the next state follows more than 250 ms after the call.
	ReadyAfterCall Check = "ready after a call"
	// RequestSucceeds: only the switch rejects a request.
	RequestSucceeds Check = "request succeeds"
	// OutcomeKnown: no request ends with an unknown outcome.
	OutcomeKnown Check = "outcome known"
	// RequestNotLate: no request reaches the switch after its client has received an error.
	RequestNotLate Check = "request not late"
	// Routed: a caller reaches the router's destination, and not the default route.
	Routed Check = "routed"
	// KeepsRunning: no node exits for its disk. Any other exit is a violation.
	KeepsRunning Check = "keeps running"
	// StatusPromises: the status of a whole cluster on three sites comes to promise that it survives any loss.
	StatusPromises Check = "status promises"
	// Drawn: random runs combine any faults with any layout.
	Drawn Check = "drawn"
)

// The bounds of the strict checks.
const (
	// ReplayTime covers the second between two probes of a client, and the commit of its position.
	ReplayTime = 1500 * time.Millisecond
	// CommitTime is the time in which a confirmed position is committed.
	CommitTime = 250 * time.Millisecond
	// MaxSkew is how far the time of an event may be from that of its receipt.
	MaxSkew = time.Second
)
