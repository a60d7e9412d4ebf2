package streams_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The device's monitor never reports the exit that a snapshot has shown, so nothing is left to be late.
func TestDeviceDialsUnderTheIDOfACallThatItLeftInAGap(t *testing.T) {
	for _, relay := range []bool{false, true} {
		r := newGapRig(t, "")
		r.SetRelay(relay)
		r.Copies("100: Originated x/100 calling=100 called=200\n100: Delivered x/200 calling=100 called=200\n200: Delivered x/200 calling=100 called=200")
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "100"}}})
		r.Snapshot("100", r.Ordinal).Copies("200: ConnectionCleared x/200")
		r.Copies("100: ServiceInitiated x/100 local=initiated")
		if d, _ := r.M.View().Device("pbx", "100"); len(d.Calls) != 1 || d.Calls[0] == 1 {
			t.Errorf("relay %t: the device is in the calls %v, want a new one", relay, d.Calls)
		}
	}
}

// The controller has no monitor any more, so it may have had another call under the ID of its last one.
func TestTransferDoesNotNameAnEndedCallOfAControllerInAGap(t *testing.T) {
	r := newGapRig(t, "")
	r.SetRelay(false).Say(inbound + "\n100: ConnectionCleared x/+1\n100: ConnectionCleared x/100")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "100", Ended: true}}})
	r.Say("200: Delivered y/200 calling=100 called=200").Seen()
	for _, rec := range r.Say("200: Transferred x/100 second=y/100 other=200 list=y/+2<x/+2,y/200<y/200").Seen() {
		if ch := rec.GetCall(); ch.GetType() == fsmpb.EventType_TRANSFERRED && ch.Call != 1 {
			return
		}
	}
	t.Error("the transfer is missing, or names the ended call")
}

// The transfer's target has no monitor, so its call can end and the retired ID be reused unseen.
func TestSnapshotAfterAGapDoesNotFollowARetiredIDToOtherParties(t *testing.T) {
	r := newGapRig(t, inbound)
	monitor := func(m *fsmpb.UpstreamMonitor) { r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}}) }
	monitor(&fsmpb.UpstreamMonitor{Device: "200", Ended: true})
	r.Copies(`100: Held x/100 local=hold
		100: Originated y/100 calling=100 called=200 local=connected
		100: Delivered y/200 calling=100 called=200 local=connected
		100: Established y/200 calling=100 called=200 local=connected
		100: Transferred x/100 second=y/100 other=200 list=y/+1<x/+1,y/200<y/200 local=null`).Pass(3 * state.Second)
	monitor(&fsmpb.UpstreamMonitor{Device: "200", Up: true})
	r.Seen()
	r.Snapshot("200", r.Ordinal, "x:connected calling=+2 parties=+2:connected,200:connected")
	r.want("200: delivered* 3/200", "200: established* 3/200", "200: messagesLost")
}

func TestRedirectingDeviceDialsUnderTheIDOfItsForwardedCall(t *testing.T) {
	r := lagRig(t)
	r.Say("200: Delivered x/200 calling=+1 called=100 last=100\n200: ConnectionCleared x/+1\n200: ConnectionCleared x/200").Seen()
	r.Say("100: ServiceInitiated x/100").Want("2 serviceinitiated 100 | 100=initiated")
}

func TestCallerWithoutAMonitorCallsAnotherNumberUnderTheSameID(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "100: Originated x/100 calling=100 called=+1 local=connected\n100: NetworkReached x/+1 local=connected")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "100", Ended: true}}})
	r.Copies("200: Failed x/200 calling=100 called=200 local=fail").Pass(3 * state.Second)
	r.want("200: failed 2/200")
}

// A switch that numbers calls as they appear on a link can give the ID of an ended call to an older one.
func TestDeviceDoesNotLeaveACallTwiceAfterAGap(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "").reclaim(nil)
	r.Copies(`100: Failed x/100 calling=+1 called=100 local=fail
		100: ConnectionCleared x/100 local=null
		200: ConnectionCleared x/100 local=connected`).Seen()
	r.Copies("100: ConnectionCleared x/100 local=null").Snapshot("100", r.Ordinal)
	r.want("100: messagesLost")
}

// The call was last seen on its way to a device without a monitor.
func TestSnapshotAfterAGapDoesNotContinueATransferredCallWithOtherParties(t *testing.T) {
	r := newGapRig(t, inbound)
	monitor := func(m *fsmpb.UpstreamMonitor) { r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}}) }
	monitor(&fsmpb.UpstreamMonitor{Device: "200", Ended: true})
	monitor(&fsmpb.UpstreamMonitor{Device: "300", Ended: true})
	r.Copies("100: Transferred x/100 other=300 list=x/+1<x/+1 local=null").Pass(3 * state.Second)
	monitor(&fsmpb.UpstreamMonitor{Device: "200", Up: true})
	r.Seen()
	r.Snapshot("200", r.Ordinal, "x:connected calling=+2 parties=+2:connected,200:connected")
	r.want("200: delivered* 2/200", "200: established* 2/200", "200: messagesLost")
}

func TestNewCallerOfTheSamePartyUnderTheSameIDHasAnotherCall(t *testing.T) {
	for _, far := range []string{"alerting", "connected"} {
		r := newGapRig(t, inbound).reclaim(nil)
		r.Snapshot("200", r.Ordinal, "x:connected calling=200 called=100 parties=200:connected,100:"+far)
		if d, _ := r.M.View().Device("pbx", "200"); len(d.Calls) != 1 || d.Calls[0] == 1 {
			t.Errorf("%s: the caller is in the calls %v, want a new one", far, d.Calls)
		}
	}
}

// The same two devices have had another call in the gap.
func TestMergerAfterAGapDoesNotContinueACallWithAnotherLinkageID(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	for linkage, continues := range map[string]bool{"first": true, "second": false} {
		r := newGapRig(t, "100: Originated x/100 calling=100 called=200 linkage=first\n200: Delivered x/200 calling=100 called=200 linkage=first").reclaim(nil)
		r.Copies("100: Transferred y/200 second=z/200 other=100 linkage=" + linkage + " list=z/+1<y/+1,z/100<z/100 local=connected")
		if c, _ := r.M.View().CallByName(r.Link, "z"); (c.GetId() == 1) != continues {
			t.Errorf("linkage ID %s: the result is call %d", linkage, c.GetId())
		}
	}
}

// The switch numbers calls as they appear on a link, so an older call can get the ID of one that has just ended.
func TestExitInAGapWithAnotherLinkageIDIsNotOfTheEndedCall(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies("100: Originated y/100 calling=100 called=+1 linkage=older local=connected").Failover("100")
	r.Copies("100: ServiceInitiated x/100 linkage=newer local=initiated\n100: ConnectionCleared x/100 linkage=newer local=null").Seen()
	r.Copies("100: ConnectionCleared x/+1 linkage=older local=connected")
	r.want("100: connectioncleared 1/+1")
}

// The link has stopped its events unnoticed. The snapshot that confirms 200's loss of call y also lists x, which 100 has.
func TestSnapshotThatFindsAGapBeginsOneAtTheMonitorsThatItContradicts(t *testing.T) {
	const otherParties = "x:connected calling=+2 parties=+2:connected,200:connected"
	for name, c := range map[string]struct {
		listed, inSpan     string
		level              uint32
		recent, gap, isNew bool
	}{
		"other parties":            {listed: otherParties, gap: true, isNew: true},
		"a call to the same DN":    {listed: "x:connected calling=200 parties=100:alerting,200:connected", gap: true, isNew: true},
		"a pickup":                 {listed: "x:connected calling=+1 parties=+1:connected,200:connected", gap: true},
		"all parties":              {listed: "x:alerting calling=+1 parties=+1:connected,100:alerting,200:alerting"},
		"no list of parties":       {listed: "x:alerting far=T7"},
		"an event inside the span": {listed: "x:alerting calling=+1 parties=+1:connected,200:alerting", inSpan: "100: Established x/100 local=connected"},
		"a recent difference":      {listed: otherParties, recent: true},
		"a closed level":           {listed: otherParties, level: state.LevelSharedGaps - 1},
	} {
		for _, relay := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, relay %t", name, relay), func(t *testing.T) {
				fsmtest.SingleRun(t, "the test sets its level")
				r := newGapRig(t, "")
				r.Raise(cmp.Or(c.level, state.LevelSharedGaps))
				r.SetRelay(relay)
				device := func(id string) *fsmpb.Device {
					d, _ := r.M.View().Device("pbx", id)
					return d
				}
				recheck := func(calls ...string) {
					r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "200", ForClient: true}}})
					began := r.Ordinal
					if len(calls) > 0 && c.inSpan != "" {
						r.Copies(c.inSpan)
					}
					r.Snapshot("200", began, calls...)
				}
				r.Snapshot("100", r.Ordinal).Snapshot("200", r.Ordinal)
				r.Copies("100: Delivered x/100 calling=+1 called=100 local=alerting\n200: Delivered y/200 calling=+3 called=200 local=alerting")
				recheck()
				if !c.recent {
					r.Pass(5 * state.Second)
				}
				recheck(c.listed)
				if own, other := device("200").EventsLost, device("100").EventsLost; own == c.recent || other != c.gap {
					t.Fatalf("gap at 200: %t, at 100: %t; want %t and %t", own, other, !c.recent, c.gap)
				}
				if !c.gap {
					return
				}
				r.Snapshot("200", r.Ordinal, c.listed).Snapshot("100", r.Ordinal)
				if calls := device("200").Calls; len(calls) != 1 || (calls[0] != 1) != c.isNew {
					t.Errorf("200 is in the calls %v; want one, new: %t", calls, c.isNew)
				}
				if d := device("100"); slices.Contains(d.Calls, 1) || d.EventsLost {
					t.Errorf("100 is in the calls %v, gap %t; want call 1 cleared and the gap reported", d.Calls, d.EventsLost)
				}
			})
		}
	}
}

// The gap follows the earlier call's end so closely that its late copies could still arrive, but not on this stream.
func TestDeviceIsNotConnectedInACallWhoseEndItsStreamHasCarried(t *testing.T) {
	for level, want := range map[uint32][]string{
		state.LevelCarriedExits: {"100: messagesLost"},
		state.LevelCarriedExits - 1: {
			"100: delivered* 1/100", "100: established* 1/100", "100: connectioncleared 1/+2", "100: connectioncleared 1/100", "100: messagesLost",
		},
	} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			fsmtest.SingleRun(t, "the test sets its level")
			r := newGapRig(t, "")
			r.Raise(level)
			r.Copies(inbound + "\n100: ConnectionCleared x/+1 local=connected\n100: ConnectionCleared x/100 local=null").Seen()
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "100"}}})
			r.Copies("100: ConnectionCleared x/+2 local=connected\n100: ConnectionCleared x/100 local=null")
			r.Snapshot("100", r.Ordinal)
			r.want(want...)
		})
	}
}
