package operator

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestHowCallsEnd(t *testing.T) {
	cleared := func(device, cause string, reconstructed bool, heard ...*fsmpb.Hearer) *fsmpb.CallChange {
		return &fsmpb.CallChange{Type: fsmpb.EventType_CONNECTION_CLEARED, Call: 1, Device: device, Cause: cause, Reconstructed: reconstructed, Heard: heard}
	}
	at := func(device string, state fsmpb.ConnectionState) *fsmpb.Hearer {
		return &fsmpb.Hearer{Device: device, State: state}
	}
	null := fsmpb.ConnectionState_NULL
	for want, all := range map[string][]*fsmpb.CallChange{
		"not answered, 1000 left (normalClearing)":               {cleared("1000", "normalClearing", false, at("1000", null)), cleared("T1", "normalClearing", true)},
		"cleared by a resync: the switch no longer had the call": {cleared("1000", "switchingFunctionTerminated", true, at("1000", null))},
		// Its last device of ours transferred it: the two that are left are outside.
		"no monitored party remained":      {cleared("T1", "transfer", true, at("T1", null)), cleared("T2", "transfer", true, at("T2", null))},
		"Transferred: continued as call 2": {{Type: fsmpb.EventType_TRANSFERRED, Call: 1, Device: "1000", Cause: "transfer", ResultCall: 2}},
	} {
		e := &endedCall{EndedCall: &apipb.EndedCall{Id: 1}}
		for _, c := range all {
			e.happened(&fsm.Record{Kind: &fsmpb.Record_Call{Call: c}}, trace.Mask{Own: func(id string) string { return id }})
		}
		if e.How != want {
			t.Errorf("got %q, want %q", e.How, want)
		}
	}
}

func TestHistoryShowsOnlyShortDialledNumbers(t *testing.T) {
	for dialled, want := range map[string]string{"800": "800", "*97": "*97", "55501": "•••01", "801": "•••"} {
		e := &endedCall{EndedCall: new(apipb.EndedCall)}
		e.summarise(&fsmpb.CallRecord{Called: dialled, Withheld: []string{"801"}}, trace.Mask{Own: func(string) string { return "" }})
		if e.Called != want {
			t.Errorf("%s is shown as %s, want %s", dialled, e.Called, want)
		}
	}
}
