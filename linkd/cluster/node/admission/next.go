package admission

// Next returns the state after an observation, and the action that the node carries out next.
func (s State) Next(o Observation) (State, Action) {
	switch {
	case o.Event == Inspected:
		return s.afterInspection(o)
	case o.Event == PeerVouches:
		s.Vouched = true
		return s, Wait
	case o.Event == PeerObjects:
		return s.afterObjection(), Wait
	case o.Event == Diverged:
		return s.afterDivergence(), Wait
	case s.Phase.SeeksCluster() || s.Phase == Forming:
		return s.whileEmpty(o)
	case s.Phase == Discarding:
		return s.afterDiscard(o), Wait
	case s.Verdict == VerdictDiverged: // the leader knows only the directory's ID, and would accept it
		return s, Wait
	}
	return s.afterConfirm(o), Wait
}

func (s State) afterInspection(o Observation) (State, Action) {
	switch {
	case o.Blank && s.Phase.SeeksCluster(): // a defect that appears now waits until the node has joined
		return s, Survey
	case DiscardReason(s.Verdict, o.Defects) != "":
		return s.in(Discarding), Discard
	case o.Blank:
		return s.in(Empty), Survey
	case s.Verdict == VerdictDiverged:
		return s.diverged().in(Rejected), Wait
	case s.Confirmed && o.Following:
		return s.accepted(), Wait
	case s.Verdict.Rejects():
		return s.in(Rejected), Confirm
	case s.Phase.MayStartRaft():
		return s, Confirm
	}
	return s.in(Checking), Confirm
}

// whileEmpty takes the results of Survey, Bootstrap and Join. None of them is a verdict, because the
// directory has no data yet.
func (s State) whileEmpty(o Observation) (State, Action) {
	switch o.Event {
	case NoCluster:
		s.Obstacle = o.Reason
		return s.in(Empty), Wait
	case PeerForms:
		return s.in(Empty), Wait
	case SelfForms:
		return s.in(Forming), Bootstrap
	case Unlisted:
		s.FoundCluster = true
		return s.in(Joining), Join
	case Listed, Accepted:
		s.Obstacle = ""
		s.Vouched = true
		return s.in(Provisional), Wait
	default: // Join has failed
		s.Obstacle = o.Reason
		return s, Wait
	}
}

func (s State) afterConfirm(o Observation) State {
	switch o.Event {
	case Accepted:
		return s.accepted()
	case Deferred:
		s.Exclusion = o.Reason
	case Outdated:
		return s.rejected(VerdictCopy, o.Reason).in(Discarding)
	case NotMember:
		if s.Verdict == VerdictNone {
			return s.rejected(VerdictStray, o.Reason).in(Discarding)
		}
		return s.rejected(VerdictOut, o.Reason).in(Rejected)
	case NoLeader:
		if s.Phase == Rejected && s.Exclusion == "" {
			s.Exclusion = "a leader rejected this node's data earlier, and no leader is reachable now; " + RejoinRemedy
		}
		return s.undecided()
	}
	return s
}

func (s State) afterObjection() State {
	if s.Verdict.isFinal() {
		return s
	}
	return s.rejected(VerdictCopy, CopyReason).in(Discarding)
}

func (s State) afterDivergence() State {
	switch {
	case s.Verdict.isFinal():
		return s
	case s.Phase == Discarding:
		return s.diverged()
	}
	return s.diverged().in(Rejected)
}

func (s State) afterDiscard(o Observation) State {
	if o.Event == Retained {
		s.Exclusion = o.Reason
	}
	return s
}

// undecided applies the stored verdict, for lack of a new one. A member must start Raft, or a
// restart of all nodes would never elect a leader. Rejected nodes must not, or they could elect their own.
func (s State) undecided() State {
	switch {
	case s.Verdict.Rejects():
		return s
	case s.Confirmed:
		return s.in(Member)
	}
	return s.in(Provisional)
}

func (s State) accepted() State {
	s.Verdict = VerdictMember
	s.Confirmed = true
	s.Vouched = true
	s.Exclusion = ""
	return s.in(Member)
}

func (s State) rejected(v Verdict, reason string) State {
	s.Verdict = v
	s.Exclusion = reason
	return s
}

func (s State) diverged() State { return s.rejected(VerdictDiverged, DivergedReason) }

func (s State) in(p Phase) State {
	s.Phase = p
	return s
}
