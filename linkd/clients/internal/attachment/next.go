package attachment

// Next returns the state and the action that follow an observation.
func (s State) Next(o Observation) (State, Action) {
	switch o.Kind {
	case Needed:
		return s.move(Unattached, Claiming, Claim)
	case Deferred:
		s.AwaitsService = true
	case Serving:
		if s.AwaitsService {
			s.AwaitsService = false
			return s.move(Unattached, Claiming, Claim)
		}
	case Granted:
		if !s.IsBound() {
			s.Phase, s.Number = Bound, o.Number
			return s, OpenStream
		}
	case Failed:
		return s.move(Claiming, Unattached, RejectQueued)
	case AttachRead:
		if s.IsBound() {
			s.Phase = max(s.Phase, Active)
			return s, Activate
		}
	case ReplayStarts:
		return s.move(Active, CaughtUp, ReplayResponses)
	case DetachRead:
		if s.IsActive() && o.Number == s.Number {
			return s, Close
		}
	case EndRead:
		if s.IsActive() && !s.Stopping { // otherwise ProposeEnd closes, after its response
			return s, Close
		}
	case StopRequested:
		if !s.Stopping {
			s.Stopping = true
			return s, ProposeEnd
		}
	}
	return s, None
}

// move makes a transition that applies in one phase only.
func (s State) move(from, to Phase, a Action) (State, Action) {
	if s.Phase != from {
		return s, None
	}
	s.Phase = to
	return s, a
}
