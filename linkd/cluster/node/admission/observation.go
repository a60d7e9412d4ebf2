package admission

// Observation is an inspection of the node, the result of an Action, or a report from a peer.
type Observation struct {
	Event Event
	// Reason explains a refusal or a failure to the operator, on one line.
	Reason string

	// The remaining fields belong to Inspected.

	Defects Defects
	// Blank means that Raft has not started, and the directory has neither entries nor a Raft snapshot.
	Blank bool
	// Following means that the node has a leader, and Raft lists it with its present address and directory.
	Following bool
}

// Event is the kind of an Observation.
type Event string

// Inspected starts a round of actions. A node inspects itself at its start, periodically, and before
// it registers.
const Inspected Event = "Inspected"

// The reports from peers. They can arrive during an action, which then continues.
const (
	// PeerVouches means that a peer knows no later age of the directory.
	PeerVouches Event = "PeerVouches"
	// PeerObjects means that a peer knows one.
	PeerObjects Event = "PeerObjects"
)

// Diverged means that the running node has found its Raft log to contradict the leader's. It can arrive
// during an action, as a report from a peer can.
const Diverged Event = "Diverged"

// The results of Survey.
const (
	// NoCluster means that no peer reports a cluster, and that none can be formed now.
	NoCluster Event = "NoCluster"
	// SelfForms means that all peers are new, and this node has the lowest ID. Only one node may
	// store the first membership, because two might store different ones.
	SelfForms Event = "SelfForms"
	// PeerForms means that all peers are new, and another has the lowest ID.
	PeerForms Event = "PeerForms"
	// Listed means that a cluster has this directory as a member. It is also the result of Bootstrap.
	Listed Event = "Listed"
	// Unlisted means that a cluster exists without this directory.
	Unlisted Event = "Unlisted"
)

// The results of Join and Confirm.
const (
	// Accepted means that the leader lists the directory as a member.
	Accepted Event = "Accepted"
	// Deferred is a refusal for now, for example because another process has the node's ID.
	Deferred Event = "Deferred"
	// NotMember means that the committed membership lacks the directory.
	NotMember Event = "NotMember"
	// Outdated means that a peer has seen a later state of the directory.
	Outdated Event = "Outdated"
	// NoLeader means that the request reached no leader.
	NoLeader Event = "NoLeader"
)

// The results of Discard.
const (
	// Released means that the member is removed. The node restarts with an empty directory.
	Released Event = "Released"
	// Retained means that the data cannot be set aside yet.
	Retained Event = "Retained"
)
