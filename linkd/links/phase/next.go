package phase

import "time"

// Next returns the step that follows an observation. Standby and Closed have none, and are returned unchanged.
func (s State) Next(o Observation, now time.Time) Step {
	switch s.Phase {
	case Selected:
		return s.selected(o, now)
	case Resuming:
		return s.proceed(o, now, Assessing, UnwatchPrevious)
	case Confirming:
		return s.confirming(o, now)
	case AwaitingResponses:
		return s.awaitingResponses(o, now)
	case AwaitingOffer:
		return s.awaitingOffer(o, now)
	case Overlapping:
		return s.overlapping(o, now)
	case Settling:
		return s.settling(o, now)
	case Assessing:
		if o.MayLose {
			return s.enter(Consulting, now, Consult)
		}
		return s.enter(Claiming, now, Claim)
	case Consulting:
		return s.proceed(o, now, Claiming, Claim)
	case Claiming:
		return s.proceed(o, now, Active, Serve)
	case Active:
		return s.served(o, now)
	case Draining, Isolated:
		return s.draining(o, now)
	case Returning:
		if o.Result == Failed {
			return s.enter(Closed, now, Discard)
		}
		return s.enter(Standby, now)
	}
	return Step{State: s}
}

// selected chooses the way to the claim. After a crash it is the direct one.
func (s State) selected(o Observation, now time.Time) Step {
	switch {
	case s.Setup.Origin == Draining:
		return s.enter(Resuming, now, FlushEpoch)
	case o.Previous.Reading != NotRead:
		return s.enterUntil(Confirming, now, now.Add(s.Setup.ConnectTimeout), BufferEvents, ProbePath)
	}
	return s.assess(s.Handover, now)
}

func (s State) confirming(o Observation, now time.Time) Step {
	switch {
	case o.Deposed || o.Broken:
		return s.giveUp(o, now)
	case o.Doubted && !s.expired(now):
		return s.stay(now.Add(confirmPoll))
	case !o.NeedsOverlap && o.Previous.mayRespond():
		return s.enterUntil(AwaitingResponses, now, now.Add(ResponseWait), WatchPrevious)
	case o.Previous.Unheard || !o.NeedsOverlap:
		return s.assess(Abrupt, now)
	case o.Previous.Interrupted && o.Proven: // its events may still wait for a retransmission
		return s.assess(Abrupt, now)
	case o.Young:
		return s.enterUntil(AwaitingOffer, now, now.Add(youngOfferWait), WatchPrevious)
	}
	return s.enterUntil(AwaitingOffer, now, now.Add(OfferWait), WatchPrevious)
}

func (s State) awaitingResponses(o Observation, now time.Time) Step {
	until := s.Deadline
	if o.Previous.Reading != Offered {
		until = s.Since.Add(OfferWait)
	}
	switch {
	case o.Deposed || o.Broken:
		return s.giveUp(o, now)
	case o.Previous.mayRespond() && !o.BufferFull && now.Before(until):
		return s.stay(until)
	}
	return s.assess(Abrupt, now)
}

func (s State) awaitingOffer(o Observation, now time.Time) Step {
	switch {
	case o.Deposed || o.Broken:
		return s.giveUp(o, now)
	case o.Previous.Reading == Offered:
		return s.enterUntil(Overlapping, now, s.Deadline.Add(overlapLimit), StartMonitors)
	case o.Previous.Reading == NotRead || o.Previous.Silent: // no offer can come
		return s.assess(Abrupt, now)
	case o.BufferFull || s.expired(now):
		return s.assess(Abrupt, now)
	}
	return s.stay(s.Deadline, StartMonitors)
}

func (s State) overlapping(o Observation, now time.Time) Step {
	switch {
	case o.Deposed || o.Broken:
		return s.giveUp(o, now)
	case o.Previous.Reading == NotRead || o.BufferFull:
		return s.assess(Complete, now)
	case o.MonitorsUp:
		return s.enterUntil(Settling, now, s.Deadline)
	case s.expired(now):
		return s.assess(Complete, now)
	}
	return s.stay(s.Deadline, StartMonitors)
}

// settling ends with Overlapped only if the previous link's node was alive after the last monitor came up.
func (s State) settling(o Observation, now time.Time) Step {
	waits := now.Sub(s.Since) < SettleTime
	if o.Unsettled { // the proof makes no progress during a silence
		waits = min(now.Sub(s.Since), now.Sub(o.Resumed)) < settleLimit+s.Setup.MonitorLag
	}
	waits = waits || o.Previous.mayRespond() && now.Sub(s.Since) < ResponseWait
	switch {
	case o.Deposed || o.Broken:
		return s.giveUp(o, now)
	case o.Previous.Reading == NotRead || o.BufferFull:
		return s.assess(Complete, now)
	case waits && !s.expired(now):
		return s.stay(now.Add(settlePoll), StartMonitors)
	case o.Previous.ProbedAt.Before(s.Since): // the probe has a timeout of its own
		return s.stay(now.Add(settlePoll), StartMonitors)
	case o.Previous.Silent || o.Previous.Outdated:
		return s.assess(Complete, now)
	}
	return s.assess(Overlapped, now)
}

// served decides what follows the active link's service.
func (s State) served(o Observation, now time.Time) Step {
	switch {
	case o.Broken || o.Superseded:
	case o.Deposed && s.Setup.Exclusive:
		return s.enter(Closed, now, Deselect, AwaitResponses, Release, AbandonRequests)
	case o.Deposed: // the responses are committed through the next leader
		return s.enterUntil(Draining, now, now.Add(DrainLimit), Deselect, Offer)
	case o.Result == Replaced && !s.Setup.Exclusive:
		return s.enterUntil(Draining, now, now.Add(DrainLimit), Deselect, AwaitResponses, AbandonRequests, Offer)
	}
	return s.enter(Closed, now, Deselect, Release, AbandonRequests)
}

func (s State) draining(o Observation, now time.Time) Step {
	switch {
	case o.Reselected:
		s.Setup.Origin = Draining
		return s.enter(Selected, now)
	case o.Broken || o.Superseded || s.expired(now):
		return s.enter(Closed, now, EndEpoch)
	case s.Phase == Isolated:
		return s.stay(s.Deadline)
	case o.Isolated && o.HasRoom:
		return s.enterUntil(Isolated, now, s.Since.Add(isolatedLimit), CancelRoutes)
	case o.Isolated:
		return s.enterUntil(Isolated, now, s.Deadline, CancelRoutes)
	}
	return s.stay(now.Add(isolationPoll))
}

// assess ends the wait for the previous link.
func (s State) assess(h Handover, now time.Time) Step {
	s.Handover = h
	return s.enter(Assessing, now, UnwatchPrevious)
}

// proceed enters the next phase if the last action has succeeded.
func (s State) proceed(o Observation, now time.Time, next Phase, action Action) Step {
	if o.Result == Failed {
		return s.giveUp(o, now)
	}
	return s.enter(next, now, action)
}

// giveUp ends a selection without a claim. A deposed leader returns the connection to its origin, because it
// may have the only copy of some events.
func (s State) giveUp(o Observation, now time.Time) Step {
	switch {
	case !o.Deposed:
		return s.enter(Closed, now, Deselect, Discard)
	case s.Setup.Origin == Draining && !s.Setup.Exclusive:
		return s.enterUntil(Draining, now, now.Add(DrainLimit), Deselect, RestoreEpoch, Offer)
	}
	return s.enter(Returning, now, Deselect, RestoreStandby)
}
