package journal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestOutboundCallThatIsTransferredWhileRinging(t *testing.T) {
	for result, id := range map[string]uint64{"x": 1, "y": 2, "z": 3} {
		r := subscribed(t)
		say(r, `A: Originated x/A calling=A called=55 linkage=<globallyUniqueCallLinkageID>0A</globallyUniqueCallLinkageID>
			A: Delivered x/55 calling=A called=55
			A: Established x/55 calling=A called=55
			A: Held x/A
			A: Originated y/A calling=A called=B linkage=0B
			B: Delivered y/B calling=A called=B`)
		if c, _ := r.M.View().CallRecord("pbx", 2); c.ConsultedFrom != 1 {
			t.Errorf("the consultation does not name the held call: %v", c)
		}
		say(r, fmt.Sprintf(`A: Transferred x/A second=y/A other=B list=%[1]s/55<x/55:connected,%[1]s/B<y/B:alerting
			B: Established %[1]s/B
			B: ConnectionCleared %[1]s/B`, result))
		c, _ := r.M.View().CallRecord("pbx", id)
		if c.Direction != fsmpb.CallRecord_OUTBOUND || c.Called != "55" || c.Outcome != fsmpb.CallRecord_ANSWERED || c.ConsultedFrom != 0 {
			t.Errorf("result %s: %v", result, c)
		}
		want := slices.Compact(slices.Sorted(slices.Values([]string{"x", "y", result})))
		if !slices.Equal(slices.Sorted(slices.Values(c.SwitchCallIds)), want) || !slices.Equal(slices.Sorted(slices.Values(c.LinkageIds)), []string{"0A", "0B"}) {
			t.Errorf("result %s: IDs %q and %q", result, c.SwitchCallIds, c.LinkageIds)
		}
	}
}

func TestNewResultContinuesTheCustomerWhicheverCallIsPrimary(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA+`A: Held x/A
		A: Originated y/A calling=A called=B
		B: Delivered y/B calling=A called=B
		A: Transferred y/A second=x/A other=B list=z/55<x/55:connected,z/B<y/B:alerting`)
	if c, _ := r.M.View().CallRecord("pbx", 3); c.GetCalling() != "55" || c.Direction != fsmpb.CallRecord_INBOUND {
		t.Errorf("record %v", c)
	}
}

func TestCallIDOnAnotherLinkIsNotAdded(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA)
	r.Claim("two")
	resync(r, map[string][]string{"A": {"n:connected calling=55 called=A parties=55:connected,A:connected"}})
	say(r, "A: ConnectionCleared n/A")
	if c, _ := r.M.View().EndedCall("pbx", 1); !slices.Equal(c.GetSwitchCallIds(), []string{"x"}) {
		t.Errorf("record %v", c)
	}
}

func TestTransferToAFormerPartyOfAConference(t *testing.T) {
	for name, c := range map[string]struct{ caller, callee, want string }{"its callee": {"A", "B", "C"}, "its caller": {"B", "A", "B"}} {
		r := subscribed(t)
		r.Raise(state.MaxLevel)
		say(r, fmt.Sprintf(`%[1]s: Originated x/%[1]s calling=%[1]s called=%[2]s
			%[2]s: Delivered x/%[2]s calling=%[1]s called=%[2]s
			%[2]s: Established x/%[2]s calling=%[1]s called=%[2]s
			A: Conferenced x/A other=C list=x/A<x/A:connected,x/B<x/B:connected,x/C:connected
			B: ConnectionCleared x/B
			A: Held x/A
			A: Originated y/A calling=A called=B
			B: Delivered y/B calling=A called=B
			A: Transferred x/A second=y/A other=B list=y/C<x/C:connected,y/B<y/B:alerting
			B: Established y/B`, c.caller, c.callee))
		if got, _ := r.M.View().CallRecord("pbx", 2); got.Calling != c.want || got.AnsweredBy != "B" || !strings.HasSuffix(events(r), "2:answered") {
			t.Errorf("%s: events %s, record %v", name, events(r), got)
		}
	}
}
