package streams_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestLaggingMonitorKeepsTheIDOfACallThatAMergerHasRetired(t *testing.T) {
	for name, c := range map[string]struct{ merger, late, want string }{
		"controller": {"y/200<y/200,y/+1<x/+1", "100: Delivered x/100 calling=+1 called=100 local=alerting", "100: delivered 2/100"},
		"party":      {"y/200<y/200,y/300<x/300", "300: Originated x/300 calling=300 called=100 local=connected", "300: originated 2/300"},
		"stranger":   {"y/200<y/200,y/+1<x/+1", "300: Originated x/300 calling=300 called=+2 local=connected", "300: originated 3/300"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, `
				200: Delivered y/200 calling=100 called=200 local=alerting
				200: Transferred x/100 second=y/100 other=200 local=alerting list=`+c.merger)
			r.Copies(c.late)
			r.want(c.want)
		})
	}
}

// After an island, calls are in the model before any client has restarted its monitors.
func TestDeviceWithoutClientsHasAGapToo(t *testing.T) {
	r := newGapRig(t, inbound)
	fsmtest.LayersOf(r.M).Store.Writers().Monitors.Edit(fsmtest.Data(r.M).Monitors.At(1), func(m *fsmpb.Monitor) { m.Pending = true })
	r.reclaim(nil).Copies("100: Held y/100 local=hold")
	r.Snapshot("100", r.Ordinal, "y:hold calling=+2 called=100 parties=+2:connected,100:hold")
	r.WantCalls("1 +1=connected; 2 +2=connected 100=hold") // the first ends when all devices are resynced
}

func TestConferenceInAGapKeepsTheIDThatTheSwitchKeptOnAnotherLink(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, inbound+`
		100: Held x/100 local=hold
		100: Originated y/100 calling=100 called=+2 local=connected
		100: Established y/+2 calling=100 called=+2 local=connected`)
	r.Failover("100").Snapshot("100", r.Ordinal, "x:connected calling=+1 called=+2 parties=+1:connected,+2:connected,100:connected")
	r.WantCalls("1 +1=connected 100=connected +2=connected; 2 +2=connected")
}

func TestStandbysCallIDIsVoidIfTheCallMayHaveEndedInAGap(t *testing.T) {
	r := newGapRig(t, inbound).Failover("100")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{Calls: []*fsmpb.KnownCall{{Call: 1, Name: "y"}}}}})
	r.Snapshot("100", r.Ordinal).Seen()
	r.Copies("100: ServiceInitiated y/100 local=initiated")
	gapRig{r}.want("100: serviceinitiated 2/100")
}

// 900 has no monitor, and has a new call under the ID x.
func TestMergerFromAnUnmonitoredDeviceDoesNotNameAnEndedCall(t *testing.T) {
	for name, c := range map[string]struct{ before, merger string }{
		"single step": {"", "200: Conferenced x/900 other=200 local=connected list=x/+2,x/900,x/200"},
		"consultation": {
			"200: Delivered y/200 calling=900 called=200 local=alerting",
			"200: Transferred x/900 second=y/900 other=200 local=alerting list=x/+2<x/+2,x/200<y/200",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, inbound+"\n100: ConnectionCleared x/100 local=null\n"+c.before)
			for _, rec := range r.Copies(c.merger).Seen() {
				if slices.Contains(rec.GetRelayed().GetVerbatim().GetIds(), 1) {
					t.Errorf("the merger names the ended call: %v", rec)
				}
			}
			if got := maps.Collect(fsmtest.Data(r.M).Stream("pbx", "200")); len(got) != 1 {
				t.Errorf("the stream has the calls %v, want one", got)
			}
		})
	}
}

func TestLaggingMonitorJoinsAnEndedCallUnderItsID(t *testing.T) {
	const conferenced = ": Conferenced x/100 other=300 local=connected list=x/100<x/100,x/+1<x/+1,x/300"
	r := newGapRig(t, inbound+"\n100"+conferenced+"\n100: ConnectionCleared x/300 local=connected\n100: ConnectionCleared x/100 local=null")
	r.Pass(2 * state.Second).Copies("300" + conferenced)
	r.want("300: conferenced 1/100")
}

func TestAnotherPartysExitHidesNoChangeInAGap(t *testing.T) {
	for lost, c := range map[string]struct{ before, now string }{
		"retrieved": {inbound + "\n100: Held x/100 local=hold", "connected"},
		"held":      {inbound, "hold"},
	} {
		t.Run(lost, func(t *testing.T) {
			r := newGapRig(t, c.before).reclaim(nil)
			r.Copies("100: ConnectionCleared x/200 local=" + c.now)
			r.Snapshot("100", r.Ordinal, "x:"+c.now+" calling=+1 called=100 parties=+1:connected,100:"+c.now)
			first, second := "100: "+lost+"* 1/100", "100: connectioncleared 1/200"
			if r.M.View().Level() < state.LevelExitShowsHold {
				first, second = second, first
			}
			r.want(first, second, "100: messagesLost")
		})
	}
}
