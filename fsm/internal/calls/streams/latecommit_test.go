package streams_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const consultationTransfer = `100: Delivered x/100 calling=+1 called=100 local=alerting
	100: Established x/100 calling=+1 called=100 local=connected
	100: Held x/100 local=hold
	100: Originated y/100 calling=100 called=200 local=connected
	100: Delivered y/200 calling=100 called=200 local=connected
	200: Delivered y/200 calling=100 called=200 local=alerting
	100: Established y/200 calling=100 called=200 local=connected
	200: Established y/200 calling=100 called=200 local=connected
	100: Transferred x/100 second=y/100 other=200 local=null list=x/+1<x/+1,x/200<y/200
	200: Transferred x/100 second=y/100 other=200 local=connected list=x/+1<x/+1,x/200<y/200
	200: ConnectionCleared x/+1 local=connected
	200: ConnectionCleared x/200 local=null`

// commitLate returns the call events for clients if the commit of one event, and of all later ones, is delayed.
func commitLate(t *testing.T, relay bool, first int, delayMS int64) (events []string) {
	r := fsmtest.NewRig(t, "100", "200")
	r.Raise(state.LevelLagAtReceipt)
	r.SetRelay(relay)
	r.Received = r.Now
	receive := r.Say
	if relay {
		receive = r.Copies
	}
	for i, line := range strings.Split(consultationTransfer, "\n") {
		if i == first {
			r.Now += delayMS
		}
		receive(line)
	}
	for _, record := range r.Seen() {
		if e := record.GetRelayed(); e != nil {
			events = append(events, fmt.Sprint(e.Device, e.Type, e.Verbatim.GetIds()))
		} else if record.GetCall() != nil {
			events = append(events, fsmtest.Brief(record))
		}
	}
	return events
}

func TestLateCommitOfACopyChangesNothing(t *testing.T) {
	for _, relay := range []bool{false, true} {
		want := commitLate(t, relay, 0, 0)
		if len(want) == 0 {
			t.Fatal("clients received no event")
		}
		for first := range strings.Count(consultationTransfer, "\n") + 1 {
			if diff := cmp.Diff(want, commitLate(t, relay, first, 30*state.Second)); diff != "" {
				t.Errorf("relay %v, event %d is late (-want +got):\n%s", relay, first+1, diff)
			}
		}
	}
}
