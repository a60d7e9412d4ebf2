package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A visit begins when a queue joins a call, and waits until it has a result. Some switches take the queue
// out of the call before an agent's phone rings, and bring it back if the agent does not answer, so the
// queue's exit alone is no result. A result is never revised, and a visit is in one record only, so the
// counts that are derived from them never fall.

// maxVisits bounds a record's visits. A dialplan that loops through queues forgets its earliest ones.
const maxVisits = 256

// exitResults are the results that a driver states.
var exitResults = map[fsmpb.QueueExit]fsmpb.Visit_Result{
	fsmpb.QueueExit_EXIT_ANSWERED: fsmpb.Visit_ANSWERED, fsmpb.QueueExit_EXIT_ABANDONED: fsmpb.Visit_ABANDONED,
	fsmpb.QueueExit_EXIT_TIMEOUT: fsmpb.Visit_TIMED_OUT, fsmpb.QueueExit_EXIT_KEY: fsmpb.Visit_EXITED,
	fsmpb.QueueExit_EXIT_DIVERTED: fsmpb.Visit_DIVERTED,
}

// causeResults are the ECMA-269 causes with which a queue gives a call up.
var causeResults = map[string]fsmpb.Visit_Result{
	"timeout": fsmpb.Visit_TIMED_OUT, "maxTimeout": fsmpb.Visit_TIMED_OUT, "queueTimeOverflow": fsmpb.Visit_TIMED_OUT,
	"callNotAnswered": fsmpb.Visit_TIMED_OUT, "callForwardNoAnswer": fsmpb.Visit_TIMED_OUT,
	"dTMFDigitDetected": fsmpb.Visit_EXITED,
	"overflow":          fsmpb.Visit_DIVERTED, "busyOverflow": fsmpb.Visit_DIVERTED, "calendarOverflow": fsmpb.Visit_DIVERTED,
	"capacityOverflow": fsmpb.Visit_DIVERTED, "unknownOverflow": fsmpb.Visit_DIVERTED, "noAvailableAgents": fsmpb.Visit_DIVERTED,
	"queueCleared": fsmpb.Visit_DIVERTED, "aCDBusy": fsmpb.Visit_DIVERTED, "aCDForward": fsmpb.Visit_DIVERTED,
	"aCDSaturated": fsmpb.Visit_DIVERTED, "callForward": fsmpb.Visit_DIVERTED, "callForwardImmediate": fsmpb.Visit_DIVERTED,
	"callForwardBusy": fsmpb.Visit_DIVERTED,
}

func waits(v *fsmpb.Visit) bool { return v.Result == fsmpb.Visit_WAITING }

func runs(v *fsmpb.Visit) bool { return waits(v) || v.Talking }

// editVisits calls change with a private copy of each visit that is selected.
func (r record) editVisits(selected func(*fsmpb.Visit) bool, change func(*fsmpb.Visit)) {
	if !slices.ContainsFunc(r.Visits, selected) {
		return
	}
	r.Visits = slices.Clone(r.Visits)
	for i, v := range r.Visits {
		if selected(v) {
			r.Visits[i] = &fsmpb.Visit{
				Queue: v.Queue, EnteredMs: v.EnteredMs, Result: v.Result, WaitMs: v.WaitMs, TalkMs: v.TalkMs,
				AnsweredBy: v.AnsweredBy, Agent: v.Agent, Talking: v.Talking, Joined: v.Joined,
			}
			change(r.Visits[i])
		}
	}
}

func (r record) elapseVisits(ms int64) {
	if ms == 0 {
		return
	}
	r.editVisits(runs, func(v *fsmpb.Visit) {
		if v.Talking {
			v.TalkMs += ms
		} else {
			v.WaitMs += ms
		}
	})
}

// inCall reports whether a device is a present party.
func (r record) inCall(device string) bool {
	return r.party(device).GetState() != fsmpb.ConnectionState_NULL
}

// unattended reports whether a waiting visit has neither its queue nor a ringing phone.
func (r record) unattended(v *fsmpb.Visit) bool {
	return waits(v) && !r.inCall(v.Queue) && r.count(fsmpb.ConnectionState_ALERTING) == 0
}

// applyToVisits follows a change that the rest of the record already has. before are the parties
// without it, and answered means that a person has answered at its device.
func (r record) applyToVisits(ch *fsmpb.CallChange, before []*fsmpb.CallParty, answered bool) {
	if r.s.Level < state.LevelVisits {
		return
	}
	r.endTalks()
	r.enterQueues(ch, before)
	switch result, stated := exitResults[ch.QueueExit]; {
	case stated && result == fsmpb.Visit_ANSWERED:
		r.answerVisit(ch.Device, ch.NewDestination.GetId())
	case stated:
		r.editVisits(func(v *fsmpb.Visit) bool { return waits(v) && v.Queue == ch.Device }, func(v *fsmpb.Visit) { v.Result = result })
	case answered && ch.Device != r.Calling:
		r.answerVisit(ch.LastRedirection.GetId(), ch.Device)
	case r.HungUpBy != "":
		over := func(v *fsmpb.Visit) bool { return waits(v) && !r.awaitsExit(v, ch) }
		r.editVisits(over, func(v *fsmpb.Visit) { v.Result = fsmpb.Visit_ABANDONED })
	default:
		r.editVisits(r.unattended, func(v *fsmpb.Visit) { v.Result = r.inferResult(v, ch) })
	}
}

// awaitsExit reports whether the driver will still state a visit's result. A caller's hang-up can overtake
// the queue's timeout, an exit key or an answer.
func (r record) awaitsExit(v *fsmpb.Visit, ch *fsmpb.CallChange) bool {
	return r.s.Level >= state.LevelStatedExits && ch.Course != nil && r.inCall(v.Queue)
}

// inferResult returns what a change means for an unattended visit. WAITING leaves it to a later change.
func (r record) inferResult(v *fsmpb.Visit, ch *fsmpb.CallChange) fsmpb.Visit_Result {
	if result, ok := causeResults[ch.Cause]; ok && ch.Device == v.Queue {
		return result
	}
	to := ch.NewDestination
	switch ch.Type {
	case fsmpb.EventType_DIVERTED:
	case fsmpb.EventType_TRANSFERRED:
		if to = ch.Other; ch.Device != v.Queue {
			return fsmpb.Visit_WAITING
		}
	default:
		return fsmpb.Visit_WAITING
	}
	toAgent := r.kind(to.GetId()) == fsmpb.DeviceKind_STATION || !state.IsDevice(to) && ch.Cause == "distributed"
	if toAgent || to.GetId() == v.Queue {
		return fsmpb.Visit_WAITING
	}
	return fsmpb.Visit_DIVERTED
}

// enterQueues begins a visit to each queue that a change brings into the call.
func (r record) enterQueues(ch *fsmpb.CallChange, before []*fsmpb.CallParty) {
	for _, p := range r.Parties {
		if !p.Queue && (ch.Type != fsmpb.EventType_QUEUED || p.Device != ch.Device) {
			continue
		}
		i := slices.IndexFunc(before, func(b *fsmpb.CallParty) bool { return b.Device == p.Device })
		joins := p.Left == 0 && (i < 0 || before[i].Left != 0)
		// A switch may show a call that finds a free agent only as redirected by the queue.
		passes := i < 0 && p.Device == r.queueOf(ch) && !slices.ContainsFunc(r.Visits, func(v *fsmpb.Visit) bool { return v.Queue == p.Device })
		if joins && ch.Type == fsmpb.EventType_QUEUED && !ch.Reconstructed {
			r.returnToQueue(p.Device)
		}
		if (joins || passes) && r.countsVisits(p.Device, ch) {
			r.enter(p.Device)
		}
	}
}

// countsVisits reports whether a device is a queue. A CSTA switch also reports Queued for a call that
// waits at a phone or at the far end, so there it must be provisioned as one.
func (r record) countsVisits(device string, ch *fsmpb.CallChange) bool {
	if kind := r.kind(device); kind == fsmpb.DeviceKind_ACD || kind == fsmpb.DeviceKind_ROUTE_POINT {
		return kind == fsmpb.DeviceKind_ACD
	}
	return device == r.queueOf(ch) && !state.SpeaksCSTA(r.s.Switches.At(r.Switch))
}

// enter begins a visit, unless the call has one to that queue that waits or talks.
func (r record) enter(queue string) {
	if slices.ContainsFunc(r.Visits, func(v *fsmpb.Visit) bool { return v.Queue == queue && runs(v) }) {
		return
	}
	r.editVisits(func(v *fsmpb.Visit) bool { return waits(v) && !r.inCall(v.Queue) }, func(v *fsmpb.Visit) { v.Result = fsmpb.Visit_DIVERTED })
	r.setVisits(append(slices.Clip(r.Visits), &fsmpb.Visit{Queue: queue, EnteredMs: r.ChangedMs, Joined: r.Sequence + 1}))
}

func (r record) setVisits(all []*fsmpb.Visit) { r.Visits = all[max(len(all)-maxVisits, 0):] }

// answerVisit credits a device's answer to one queue: the given one if the call waits there, or else
// the last. A call can wait in several at once.
func (r record) answerVisit(queue, device string) {
	if !slices.ContainsFunc(r.Visits, func(v *fsmpb.Visit) bool { return waits(v) && v.Queue == queue }) {
		for _, v := range r.Visits {
			if waits(v) {
				queue = v.Queue
			}
		}
	}
	r.editVisits(waits, func(v *fsmpb.Visit) {
		if v.Result = fsmpb.Visit_DIVERTED; v.Queue == queue {
			v.Result, v.AnsweredBy, v.Agent, v.Talking = fsmpb.Visit_ANSWERED, device, r.party(device).GetAgent(), r.inCall(device)
		}
	})
}

// endTalks stops the talk time of the visits whose agent or caller has left.
func (r record) endTalks() {
	over := func(v *fsmpb.Visit) bool { return v.Talking && (r.HungUpBy != "" || !r.inCall(v.AnsweredBy)) }
	r.editVisits(over, func(v *fsmpb.Visit) { v.Talking = false })
}

// mailboxAnswered ends the visits that a machine has taken over.
func (r record) mailboxAnswered() {
	r.editVisits(r.unattended, func(v *fsmpb.Visit) { v.Result = fsmpb.Visit_DIVERTED })
}

// takeVisits moves the visits of a call that continues as this one. Their queues become former
// parties, so that a queue's readers still find them.
func (r record) takeVisits(old record) {
	for _, v := range old.Visits {
		if r.party(v.Queue) == nil {
			r.setParty(v.Queue, fsmpb.ConnectionState_NULL)
		}
	}
	old.editVisits(func(*fsmpb.Visit) bool { return true }, func(v *fsmpb.Visit) { v.Joined = r.Sequence + 1 })
	all := slices.Concat(old.Visits, r.Visits)
	slices.SortStableFunc(all, byEntry)
	r.setVisits(all)
	old.Visits = nil
}

func byEntry(a, b *fsmpb.Visit) int { return cmp.Compare(a.EnteredMs, b.EnteredMs) }

// continueVisits is takeVisits after an outage, when this record may have found a visit a second time.
func (r record) continueVisits(old record) {
	r.Visits = slices.DeleteFunc(slices.Clone(r.Visits), func(v *fsmpb.Visit) bool {
		return slices.ContainsFunc(old.Visits, func(o *fsmpb.Visit) bool { return o.Queue == v.Queue && runs(o) })
	})
	r.takeVisits(old)
	r.reconcileVisits()
}

// reconcileVisits gives a result to the visits that have ended unseen.
func (r record) reconcileVisits() {
	r.endTalks()
	if !slices.ContainsFunc(r.Visits, r.unattended) {
		return
	}
	for _, p := range slices.Backward(presentParties(r.CallRecord)) {
		if r.talking() > 1 && !r.queued() && p.Device != r.Calling && r.kind(p.Device) == fsmpb.DeviceKind_STATION {
			r.answerVisit("", p.Device)
			return
		}
	}
	r.editVisits(r.unattended, func(v *fsmpb.Visit) { v.Result = fsmpb.Visit_UNKNOWN })
}

// endVisits gives each waiting visit the result that the call's outcome implies.
func (r record) endVisits() {
	result := fsmpb.Visit_DIVERTED
	switch r.Outcome {
	case fsmpb.CallRecord_ABANDONED:
		result = fsmpb.Visit_ABANDONED
	case fsmpb.CallRecord_UNKNOWN:
		result = fsmpb.Visit_UNKNOWN
	}
	r.editVisits(runs, func(v *fsmpb.Visit) {
		if v.Talking = false; waits(v) {
			v.Result = result
		}
	})
}
