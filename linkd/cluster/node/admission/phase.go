package admission

// Phase is the relation of a data directory to its cluster, as this process knows it.
type Phase string

// The phases, in their usual order.
const (
	// Opened has not been inspected yet.
	Opened Phase = "Opened"
	// Empty has no data, and looks for a cluster. An empty Raft would vote for any candidate.
	Empty Phase = "Empty"
	// Forming stores the first membership of a new cluster.
	Forming Phase = "Forming"
	// Joining has no data, and has found a cluster that does not list it yet.
	Joining Phase = "Joining"
	// Checking has data, and requests a leader's confirmation.
	Checking Phase = "Checking"
	// Provisional runs Raft without that confirmation, because an election may need its vote.
	Provisional Phase = "Provisional"
	// Member runs Raft, and has been confirmed.
	Member Phase = "Member"
	// Rejected has data that the cluster continued without. It waits for an operator or a leader.
	Rejected Phase = "Rejected"
	// Discarding has unusable data, and sets it aside once the others have a quorum without it.
	Discarding Phase = "Discarding"
)

// MayStartRaft reports whether Raft may start. Once started, it runs until the node stops.
func (p Phase) MayStartRaft() bool { return p == Provisional || p == Member }

// SeeksCluster reports whether the directory is empty and waits for a cluster.
func (p Phase) SeeksCluster() bool { return p == Empty || p == Joining }

// Action is the work that a transition requests. Its result is the next Observation.
type Action string

// The actions.
const (
	// Wait does nothing until the next inspection.
	Wait Action = "Wait"
	// Survey queries the peers for their cluster.
	Survey Action = "Survey"
	// Bootstrap stores the first membership. If it fails, the node does not start.
	Bootstrap Action = "Bootstrap"
	// Join sends a join request for an empty directory, and waits for the membership change.
	Join Action = "Join"
	// Confirm sends a join request for a directory in use, and waits briefly for the response.
	Confirm Action = "Confirm"
	// Discard requests the member's removal, and then has the data set aside.
	Discard Action = "Discard"
)

// State is all that a node knows about the admission of its data directory.
type State struct {
	Phase Phase
	// Verdict equals the stored verdict: the caller stores each change.
	Verdict Verdict
	// Confirmed means that a leader has accepted the directory since this process started. It is
	// never cleared. The node must not register before, because that replaces the record by which
	// an outdated copy is recognised.
	Confirmed bool
	// Vouched means that the directory is new, or that a peer has compared its age since this process
	// started, and found no later one. It is never cleared.
	Vouched bool
	// Exclusion is why the cluster runs without this node, or empty. Only a leader's acceptance clears it.
	Exclusion string
	// Obstacle is why an empty directory has no cluster yet. It is empty once Raft may start.
	Obstacle string
	// FoundCluster means that the directory is, or has been, Joining.
	FoundCluster bool
}

// MayVote reports whether the node may request and grant votes. An election needs a peer anyway, so
// waiting for one to vouch prevents none.
func (s State) MayVote() bool { return s.Vouched && !s.Verdict.IsOutdated() }

// Open returns the first state of a directory. One without an ID predates verdicts, and was a member.
func Open(stored Verdict, hasID bool) State {
	if stored == VerdictNone && !hasID {
		stored = VerdictMember
	}
	return State{Phase: Opened, Verdict: stored}
}
