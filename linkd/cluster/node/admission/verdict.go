package admission

// Verdict is the cluster's last decision on a data directory. It is stored there, so that a restart
// without a leader does not undo it. The values must not change.
type Verdict string

// The verdicts.
const (
	// VerdictNone means that no leader has confirmed the directory yet.
	VerdictNone Verdict = ""
	// VerdictMember means that a leader has confirmed it.
	VerdictMember Verdict = "member"
	// VerdictOut means that the cluster continued without it. It may hold the only copy of
	// committed entries, so an operator decides whether to discard it.
	VerdictOut Verdict = "out"
	// VerdictCopy means that it is an old image, which has forgotten votes. This is final.
	VerdictCopy Verdict = "copy"
	// VerdictStray means that its admission was never committed. This is final.
	VerdictStray Verdict = "stray"
	// VerdictDiverged means that it has committed entries that contradict the leader's. This is final,
	// and an operator decides whether to discard a voter's.
	VerdictDiverged Verdict = "diverged"
)

// Rejects reports whether the cluster has rejected the directory.
func (v Verdict) Rejects() bool { return v != VerdictNone && v != VerdictMember }

// IsOutdated reports whether the directory is a member's, but can never count towards a quorum again.
func (v Verdict) IsOutdated() bool { return v == VerdictCopy || v == VerdictDiverged }

// isFinal reports whether no later observation changes the verdict.
func (v Verdict) isFinal() bool { return v.IsOutdated() || v == VerdictStray }

// Texts that both a node and its leader report.
const (
	CopyReason     = "its data directory is an outdated copy, such as a restored or cloned image"
	DivergedReason = "its data has another history than the leader's, as after a restore of the other nodes from disk images"
	RejoinRemedy   = "run linkd rejoin on its host to set its data aside and rejoin"
)

// Defects are the faults that a node finds in its own data.
type Defects struct {
	Reported    string // why the directory is unreadable or marked for a rejoin, or empty
	LostEntries bool   // the Raft log lacks entries that the node has acknowledged
	Outvoted    bool   // a majority has another state hash, and the node does not lead
}

// DiscardReason is why a directory must be set aside, or empty.
func DiscardReason(v Verdict, d Defects) string {
	switch {
	case d.Reported != "":
		return d.Reported
	case v == VerdictCopy:
		return CopyReason
	case v == VerdictStray:
		return "its data belongs to no cluster: the leader that admitted it lost leadership"
	case d.LostEntries:
		return "its Raft log has lost entries"
	case d.Outvoted:
		return "its state hash differs from the majority's"
	}
	return ""
}
