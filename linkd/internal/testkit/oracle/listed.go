package oracle

import "slices"

// checkListed requires the client to have every event that the switch has sent outside the listed gaps.
func (j *Judge) checkListed(r *review, got []receipt, p Promise) {
	if !r.lost || p.Listed == nil {
		return
	}
	got = slices.Clone(got)
	for _, e := range r.sent {
		if p.Listed(e.at) || j.fidelity == Unordered && j.mayBeOvertaken(r, e) {
			continue
		}
		i := slices.IndexFunc(got, func(x receipt) bool { return x.summary() == e.summary() && !x.at.Before(e.at) })
		if i < 0 {
			r.fail(e.at, "an event was lost outside the listed gaps: %s at %s", e, j.clock(e.at))
			return
		}
		got = slices.Delete(got, i, i+1)
	}
}

// mayBeOvertaken reports whether compareCounts does not require an Unordered event.
func (j *Judge) mayBeOvertaken(r *review, e *message) bool {
	isOthers := e.subject != "" && e.subject != r.view.device
	return isOthers || j.identities.isShared(e.call) && transitions[e.name].to != null
}
