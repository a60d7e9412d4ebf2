package streams_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// lagRig has no relay. In each test one monitor's copies come after the others'.
func lagRig(t *testing.T) gapRig {
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300", "700")}
	r.Raise(state.LevelContinuity)
	return r
}

func TestLateHeldDoesNotUndoAConference(t *testing.T) {
	const conference = ": Conferenced x/100 second=y/100 other=200 list=x/+1,x/200<y/200,x/100<y/100"
	r := lagRig(t)
	r.Say("100: Delivered x/100 calling=+1 called=100\n100: Established x/100")
	r.Say("200: Delivered y/200 calling=100 called=200\n200" + conference)
	r.Say("100: Held x/100\n100" + conference).WantCalls("1 +1=connected 100=connected 200=alerting")
}

func TestCallReturnsToALaggingDevice(t *testing.T) {
	r := lagRig(t)
	r.Say(`200: Delivered x/200 calling=100 called=200
		200: Transferred x/100 other=300 list=x/200
		100: Transferred x/100 other=300 list=x/200
		200: Delivered x/300 calling=200 called=300
		300: Delivered x/300 calling=200 called=300`).Pass(state.Second)
	r.Say(`200: Diverted x/200 to=100
		300: Diverted x/200 to=100
		300: Delivered x/100 calling=200 called=300
		300: ConnectionCleared x/100
		300: ConnectionCleared x/300
		100: Delivered x/100 calling=200 called=300
		100: ConnectionCleared x/100`).WantCalls("")
}

func TestLaggingCallerDoesNotStartAgain(t *testing.T) {
	r := lagRig(t)
	r.Say("100: Delivered x/100 calling=200 called=100\n100: ConnectionCleared x/100").Seen()
	r.Say("200: ServiceInitiated x/200\n200: Originated x/200 calling=200 called=100").Want("")
}

func TestLateMergerKeepsAPartyThatJoinedLater(t *testing.T) {
	const transfer = ": Transferred x/200 second=y/200 other=+2 list=z/700<x/700,z/+2<y/+2"
	r := lagRig(t)
	r.Say("700: Queued x/700 calling=200 called=700\n700" + transfer + "\n700: Diverted z/700 to=300")
	r.Say("300: Delivered z/300 calling=700 called=+2 last=700")
	r.Say("200: Originated y/200 calling=200 called=+2\n200: NetworkReached y/+2\n200" + transfer).WantCalls("2 +2=connected 300=alerting")
}

func TestControllersOwnEventDoesNotPassForItsConference(t *testing.T) {
	const conference = ": Conferenced x/100 second=y/100 other=200 list=x/+1,x/200<y/200,x/100<y/100"
	r := lagRig(t)
	r.Say("100: Originated x/100 calling=100 called=+1\n200: Delivered y/200 calling=100 called=200\n200" + conference)
	r.Say("100: Established x/+1\n100: Held x/100\n100" + conference)
	if x := state.ConnOf(fsmtest.Data(r.M).Calls.At(1), "100"); x.GetState() != fsmpb.ConnectionState_CONNECTED {
		t.Errorf("the controller is %v", x.GetState())
	}
}

func TestLaggingCallerOfAnEndedCallAfterAFailover(t *testing.T) {
	for _, relay := range []bool{false, true} {
		r := newGapRig(t, "")
		r.Raise(state.MaxLevel)
		r.SetRelay(relay).Copies(`100: Delivered x/100 calling=200 called=100 local=alerting
			100: ConnectionCleared x/200 local=alerting
			100: ConnectionCleared x/100 local=null`)
		r.hotFailover().Copies(`200: ServiceInitiated x/200 local=initiated
			200: Originated x/200 calling=200 called=100 local=connected
			200: Delivered x/100 calling=200 called=100 local=connected`).WantCalls("")
	}
}

func TestLateTransferOfAnEndedCallDoesNotKeepItsID(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.SetRelay(false).Say(`100: Delivered x/100 calling=+1 called=100 linkage=first
		100: Established x/100 calling=+1 called=100
		200: Delivered x/200 calling=+1 called=100 last=100
		200: ConnectionCleared x/+1
		200: ConnectionCleared x/200
		100: Transferred x/100 other=200 list=x/+1
		300: Queued x/300 calling=+2 called=300 linkage=second`).WantCalls("2 +2=connected 300=queued")
}

func TestAuditThatOvertakesEventsRepeatsNone(t *testing.T) {
	for name, c := range map[string]struct{ late, want string }{
		"the end is on its way": {"100: ConnectionCleared x/100 local=null", "100: connectioncleared 1/100"},
		"the call is stuck":     {"", "100: connectioncleared* 1/100"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(state.MaxLevel)
			r.Change("100", func(d *fsmpb.Device) { d.Compared = true })
			r.Copies("100: Delivered x/100 calling=+1 called=100 local=alerting").Seen()
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "100", Audit: true}}})
			r.Snapshot("100", r.Ordinal).Copies(c.late).Pass(5*state.Second).Snapshot("100", r.Ordinal)
			r.Snapshot("100", r.Ordinal)
			r.want(c.want)
		})
	}
}
