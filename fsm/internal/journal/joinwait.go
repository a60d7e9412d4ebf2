package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Either end of a wire can reach the Raft log first, and the other may never come: no event says that a leg
// leads to a carrier, or that a server has missed a call. So two of applications' events wait for a limited
// time. CSTA and Cisco clients never wait.

const (
	// startWait holds back the start of a call whose dialplan has declared it to come from another server.
	// Its first screen pop would otherwise lack the queue and the data.
	startWait = state.Second
	// endWait is the least time from a leg without another end to the end of its record. A rejected call
	// can be over on one server before the other's first event is committed, and would count twice.
	endWait = 2 * state.Second
)

// startDeadline returns the log time until which a call's start waits for the dialler of its first segment.
// An answer ends the wait, because a consultation or a transfer can then refer to the record.
func startDeadline(call, first *fsmpb.CallRecord) int64 {
	if leg := callerLeg(first); call.Sequence == 0 && first.AnsweredBy == "" && leg.GetDeclared() {
		return leg.NotedMs + startWait
	}
	return 0
}

// endDeadline returns the log time until which the other end of a leg of some segments may appear. Nothing
// waits on a switch whose servers have shown no trunk between them.
func (t *Journals) endDeadline(segments ...*fsmpb.CallRecord) (dueMS int64) {
	w := wiresOf(segments)
	for _, segment := range segments {
		for _, leg := range segment.Legs {
			if _, ok := w.farEnd(leg); !ok && (leg.Declared || t.Journals.At(segment.Switch).GetHasTrunk()) {
				dueMS = max(dueMS, leg.NotedMs+endWait)
			}
		}
	}
	return dueMS
}

func (t *Journals) noteTrunk(sw string) {
	if j := t.Journals.At(sw); !j.HasTrunk {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.HasTrunk = true })
	}
}

// JoinExpired starts or ends a call for which no further segment has appeared.
func (t *Journals) JoinExpired(id uint64) {
	if stored := t.JoinedCalls.At(id); stored != nil {
		j := t.loadJoined(stored.Record)
		t.announce(j, j.segments[0], noEvent)
		t.storeJoined(j)
	}
}
