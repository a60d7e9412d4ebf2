package tracks_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/internal/state"
)

// conferredTwice has +2 leave between two conferences. At its end, A is in a call with +3 under the
// ID that replaces RESULT.
const conferredTwice = answered + `A: Held x/A local=hold
	A: Originated y/A calling=A called=+2 local=connected
	A: Established y/+2 calling=A called=+2 local=connected
	A: Conferenced x/A second=y/A other=+2 list=x/A<x/A,x/+1<x/+1,x/+2<y/+2 local=connected
	A: ConnectionCleared x/+2 local=connected
	A: Held x/A local=hold
	A: Originated z/A calling=A called=+3 local=connected
	A: Established z/+3 calling=A called=+3 local=connected
	A: Conferenced x/A second=z/A other=+3 list=RESULT/A<x/A,RESULT/+1<x/+1,RESULT/+3<z/+3 local=connected
	A: ConnectionCleared RESULT/+1 local=connected
`

const sentToB = "A: Transferred RESULT/A other=B list=RESULT/+3<RESULT/+3 local=null\n"

// callOfResult gives the call that continues for each ID that a switch may give to the second conference.
var callOfResult = map[string]string{"x": "1", "z": "3", "w": "4"}

func TestEarlierPartyAsCallerContinuesATransferredCall(t *testing.T) {
	const delivered = "B: Delivered RESULT/B calling=+2 called=B last=A local=alerting"
	for id, call := range callOfResult {
		withAndWithoutRelay(t, id, func(r rig) {
			r.Copies(strings.ReplaceAll(conferredTwice+sentToB, "RESULT", id)).Seen()
			r.Copies(strings.ReplaceAll(delivered, "RESULT", id))
			r.wantRelayed("B: delivered " + call)
			r.WantCalls(call + " +3=connected B=alerting")
		})
	}
}

func TestEarlierPartyAsCallerContinuesACallAfterAGap(t *testing.T) {
	for id, call := range callOfResult {
		withAndWithoutRelay(t, id, func(r rig) {
			r.Copies(strings.ReplaceAll(conferredTwice, "RESULT", id)).Failover(devices...)
			r.snapshot("A", "v:connected calling=+2 called=+3 parties=A:connected,+3:connected").snapshot("B").snapshot("Q")
			r.WantCalls(call + " A=connected +3=connected")
		})
	}
}

func TestNewCallUnderTheIDOfATransferredCallInheritsNothing(t *testing.T) {
	for name, event := range map[string]string{
		"an earlier party dials":  "B: Delivered z/B calling=+2 called=B cause=newCall local=alerting",
		"the same, with no cause": "B: Delivered z/B calling=+2 called=B local=alerting",
		"it dials a queue":        "B: Delivered z/B calling=+2 called=7000 last=7000 local=alerting",
		"it is forwarded":         "B: Delivered z/B calling=+2 called=A last=A cause=newCall local=alerting",
		"a stranger":              "B: Delivered z/B calling=+4 called=B last=A local=alerting",
	} {
		withAndWithoutRelay(t, name, func(r rig) {
			r.Copies(strings.ReplaceAll(conferredTwice+sentToB, "RESULT", "z")).Pass(10 * state.Second)
			r.Copies(event)
			r.wantData(4, "")
		})
	}
}

func TestEarlierPartysCallInAGapInheritsNothing(t *testing.T) {
	withAndWithoutRelay(t, "conference", func(r rig) {
		r.Copies(strings.ReplaceAll(conferredTwice, "RESULT", "z")).Failover(devices...)
		r.snapshot("A", "v:connected calling=+2 called=7000 parties=A:connected,+2:connected,+3:connected").snapshot("B").snapshot("Q")
		r.wantData(4, "")
	})
}
