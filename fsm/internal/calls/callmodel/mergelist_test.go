package callmodel_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A client learns a party's new call ID from the connection list alone, so the list must name each
// connection that leaves a retired call.
func TestMergerListsEveryMovedConnection(t *testing.T) {
	const bothCalls = "B: Delivered y/B calling=A called=B"
	for name, c := range map[string]struct{ before, event, want string }{
		"complete list": {"", "Transferred x/A second=y/A other=C list=x/B<x/B,x/C<y/C", "B 1>1, C 2>1"},
		"no list":       {"", "Transferred x/A second=y/A other=C", "B 1>1, C 2>1"},
		"short list":    {"", "Transferred x/A second=y/A other=C list=z/C<y/C", "C 2>3, B 1>3"},
		"nobody moves":  {"", "Transferred x/A other=C", ""},
		"in both calls": {bothCalls, "Transferred x/A second=y/A other=C list=x/B<x/B,x/C<y/C", "B 1>1, C 2>1, B 2>1"},
		"conference":    {"", "Conferenced x/A second=y/A other=C", "B 1>1, A 1>1, C 2>1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := consulting(t, true)
			fsmtest.Data(r.M).Level = state.LevelMoves
			if c.before != "" {
				r.Say(c.before)
			}
			r.Say("A: " + c.event)
			var got []string
			for _, record := range r.Seen() {
				for _, n := range record.GetCall().GetConnections() {
					got = append(got, fmt.Sprintf("%s %d>%d", n.Device, n.OldCall, n.Call))
				}
			}
			if got := strings.Join(got, ", "); got != c.want {
				t.Errorf("%s lists %q, want %q", c.event, got, c.want)
			}
		})
	}
}

func TestRepairedTransferListsBothCallsOfAParty(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200", "300").Copies(fsmtest.RelayedTalking+`
		200: Held x/200 local=hold
		200: Originated z/200 calling=200 called=300 local=connected
		100: Delivered z/100 calling=200 called=300 local=alerting
		200: Transferred x/200 second=z/200 other=300 local=null list=z/100<x/100,z/300<z/300`).Failover("100", "200", "300")
	r.Seen()
	r.Snapshot("100", r.Ordinal, "y:connected calling=100 called=300 parties=100:connected,300:connected")
	var left []uint64
	for _, record := range r.Seen() {
		for _, n := range record.GetRelayed().GetRebuilt().GetConnections() {
			if n.OldDevice == "100" {
				left = append(left, n.OldCall)
			}
		}
	}
	if want := []uint64{1, 2}; !slices.Equal(left, want) {
		t.Errorf("the transfer takes 100 out of calls %v, want %v", left, want)
	}
}

func TestCompletedListOmitsAWithheldCaller(t *testing.T) {
	r := consulting(t, true)
	fsmtest.Data(r.M).Level = state.LevelMoves
	e := r.Parse("A: CallInformation x/A")
	e.Calling = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	r.Seen()
	r.Say("A: Transferred x/A second=y/A other=C list=y/C<y/C")
	if list := r.Seen()[0].GetCall().GetConnections(); len(list) != 1 || list[0].Device != "C" {
		t.Errorf("the transfer lists %v, want only C", list)
	}
}
