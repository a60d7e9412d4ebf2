package requests

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A request that is committed during a failover waits for the next claim. No leader sends or rejects
// a waiting intent, so it is certain that the switch has not received it.

// accepts reports whether a request can be sent to a switch now, or after the failover in progress.
func (t *Intents) accepts(sw string) bool {
	return t.LinkUsable(sw) || t.Level >= state.LevelRequestsWait && t.Reachable(sw)
}

// LinkClaimed releases a switch's waiting intents to the leader that has claimed its link, and brings
// forward the deadlines of those that only an earlier leader could send.
func (t *Intents) LinkClaimed(sw string, term uint64) {
	for _, i := range t.OfSwitch(sw) {
		// Below LevelRequestTexts, only the leader of a request's term receives its secret part.
		hasSecret := t.Level >= state.LevelRequestTexts || i.Term == term || !i.Request.GetSecret()
		switch {
		case i.Waiting && hasSecret:
			if t.LinkUsable(sw) { // otherwise it is an earlier leader's late claim
				t.assign(i)
			}
		case i.Term < term:
			t.Expedite(i)
		}
	}
}

// assign gives an intent that was never sent to the present leader, or to its claim. It rejects one
// whose deadline has passed while every node was down, and log time stood still.
func (t *Intents) assign(i *fsmpb.Intent) {
	if i.SteadyDueMs != 0 && i.SteadyDueMs <= t.SteadyMS(t.TimeMS) {
		t.settle(i, fsmpb.OutcomeResult_NOT_DONE, "performanceManagement", "generic", nil)
		return
	}
	t.scheduleCheck(t.table.Edit(i, func(i *fsmpb.Intent) {
		if i.Term = t.Term; t.Level >= state.LevelRequestsWait && clientService(i.Request.GetService()) {
			i.Epoch, i.LastCall, i.Waiting = t.EpochOf(i.Switch), t.Counters.Call, !t.LinkUsable(i.Switch)
		}
	}))
}

// RejectWaiting rejects the waiting intents of a switch that has stayed without a link.
func (t *Intents) RejectWaiting(sw string) {
	for _, i := range t.OfSwitch(sw) {
		if i.Waiting {
			t.rejectWaiting(i)
		}
	}
}

func (t *Intents) rejectWaiting(i *fsmpb.Intent) {
	t.settle(i, fsmpb.OutcomeResult_NOT_DONE, "systemResourceAvailibility", "networkOutOfService", nil)
}
