package cstalink

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
)

// recentAnswers is how many answered calls a connection remembers. The state knows of the others.
const recentAnswers = 4096

// hideDigits removes digits that were dialled after the answer from an event, because they are DTMF
// and must not be stored. It returns how to cut the event's text. e may be nil.
//
// The state lags behind the connection, so the connection also remembers the answers that it has read.
func (w *wire) hideDigits(e *fsmpb.CallEvent) relay.Secrecy {
	call := e.GetSubject().GetCall()
	switch e.GetType() {
	case fsmpb.EventType_ESTABLISHED:
		w.answered.Add(call, struct{}{})
	case fsmpb.EventType_SERVICE_INITIATED: // the switch may reuse the ID
		w.answered.Remove(call)
	case fsmpb.EventType_DIGITS_DIALED:
		var known, answered bool
		if w.o.Relay != nil {
			known, answered = w.o.Relay.Answered(call)
		}
		// The relay delivers secret digits too, so it can treat every doubtful case as DTMF.
		if answered || w.answered.Contains(call) || !known && w.relays() {
			e.Digits = ""
			return relay.CutDialled
		}
	}
	return relay.CutSecrets
}
