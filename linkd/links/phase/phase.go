package phase

// Phase is the part that a connection plays. "The previous link" is the switch's last active link,
// which may be on this node or on another.
type Phase string

// The phases, in their usual order.
const (
	// Standby is open, and no leader has selected it. Its events stay on this node.
	Standby Phase = "Standby"
	// Selected is the leader's choice for the next active link.
	Selected Phase = "Selected"
	// Resuming is the previous link itself, and commits the rest of its earlier epoch.
	Resuming Phase = "Resuming"
	// Confirming probes its own path, because a claim closes the previous link, and because the path may
	// have been lost with that link's site.
	Confirming Phase = "Confirming"
	// AwaitingResponses needs no overlap, but waits for the previous link's pending requests. After the claim, their
	// responses would not count.
	AwaitingResponses Phase = "AwaitingResponses"
	// AwaitingOffer waits for the previous link's node to offer a planned switchover.
	AwaitingOffer Phase = "AwaitingOffer"
	// Overlapping starts its monitors while the previous link is read.
	Overlapping Phase = "Overlapping"
	// Settling has all monitors, and waits for the previous link to commit the events from before them.
	Settling Phase = "Settling"
	// Assessing finds out whether its claim could lose events.
	Assessing Phase = "Assessing"
	// Consulting lets placement move leadership to a node whose standby has those events.
	Consulting Phase = "Consulting"
	// Claiming commits the claim, which starts a new epoch.
	Claiming Phase = "Claiming"
	// Active commits its events, and sends the clients' requests.
	Active Phase = "Active"
	// Draining sends no requests, but commits its events until the next claim.
	Draining Phase = "Draining"
	// Isolated is Draining on a node that has no leader. Its events wait for the quorum's return.
	Isolated Phase = "Isolated"
	// Returning has lost leadership before its claim, and goes back to its hot standby.
	Returning Phase = "Returning"
	// Closed is the end of the connection.
	Closed Phase = "Closed"
)

// Drains reports whether the connection is read only until the next claim.
func (p Phase) Drains() bool { return p == Draining || p == Isolated }

// Action is work that a transition asks for. Each is complete before the next one starts.
type Action string

// The actions. Those that can fail set Observation.Result.
const (
	// FlushEpoch commits the facts of the connection's earlier epoch. It can fail.
	FlushEpoch Action = "FlushEpoch"
	// BufferEvents keeps the connection's events for the claim, unless a standby already does.
	BufferEvents Action = "BufferEvents"
	// ProbePath requests the switch's status, unless the connection has just received something.
	ProbePath Action = "ProbePath"
	// WatchPrevious probes the previous link's node.
	WatchPrevious Action = "WatchPrevious"
	// UnwatchPrevious ends those probes.
	UnwatchPrevious Action = "UnwatchPrevious"
	// StartMonitors requests the next of the missing monitors.
	StartMonitors Action = "StartMonitors"
	// Consult runs the placement policy. It can fail.
	Consult Action = "Consult"
	// Claim commits the claim, and then the buffered events. It can fail.
	Claim Action = "Claim"
	// Serve runs the active link. Its result is Failed or Replaced.
	Serve Action = "Serve"
	// Deselect takes back the requests that were not sent, for the next active link.
	Deselect Action = "Deselect"
	// AwaitResponses gives the switch a moment to respond to the requests that were sent.
	AwaitResponses Action = "AwaitResponses"
	// AbandonRequests reports an unknown outcome for those that have no response.
	AbandonRequests Action = "AbandonRequests"
	// Offer commits that the connection is read until the next claim.
	Offer Action = "Offer"
	// CancelRoutes ends the route registrations, so that the switch or another router routes the calls.
	CancelRoutes Action = "CancelRoutes"
	// EndEpoch commits the connection's last events and the end of its epoch, and closes it.
	EndEpoch Action = "EndEpoch"
	// Release is EndEpoch for the active link. It also notes why, and the Handover for the next selection.
	Release Action = "Release"
	// RestoreStandby returns the connection and its buffer to the hot standby. It can fail.
	RestoreStandby Action = "RestoreStandby"
	// RestoreEpoch returns the connection and its buffer to its earlier epoch.
	RestoreEpoch Action = "RestoreEpoch"
	// Discard closes a connection that was never claimed.
	Discard Action = "Discard"
)
