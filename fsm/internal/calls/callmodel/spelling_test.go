package callmodel_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// bothWays runs a scenario with and without the relay.
func bothWays(t *testing.T, devices []string, scenario func(r *fsmtest.Rig)) {
	for name, relay := range map[string]bool{"model": false, "relay": true} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, devices...)
			r.Raise(state.MaxLevel)
			scenario(r.SetRelay(relay))
		})
	}
}

// wantParties compares the parties of the only call; none: there is no call.
func wantParties(r *fsmtest.Rig, want ...string) {
	r.Helper()
	var got []string
	for c := range r.M.View().Calls() {
		for _, x := range c.Connections {
			got = append(got, x.Device)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.Errorf("parties %v, want %v", got, want)
	}
}

func TestDifferentlySpeltDeviceKeepsItsCallAcrossAFailover(t *testing.T) {
	for name, events := range map[string]string{
		"incoming":            "N: Delivered x/101 calling=+1 called=101 local=alerting\nN: Established x/101 calling=+1 called=101 local=connected",
		"outgoing":            "N: ServiceInitiated x/101 local=initiated\nN: Originated x/101 calling=101 called=+1 local=connected\nN: Established x/+1 calling=101 called=+1 local=connected",
		"without local state": "N: Delivered x/101 calling=+1 called=101\nN: Established x/101 calling=+1 called=101",
	} {
		t.Run(name, func(t *testing.T) {
			bothWays(t, []string{"N"}, func(r *fsmtest.Rig) {
				r.Copies(events)
				if name == "without local state" { // only a snapshot shows the spelling
					r.Snapshot("N", r.Ordinal, "x:connected connection=101")
				}
				wantParties(r, "+1", "N")
				r.Failover("N").Snapshot("N", r.Ordinal, "y:connected connection=101 parties=101/101:connected,+1/+1:connected").WantStreams("")
				wantParties(r, "+1", "N")
				r.Copies("N: ConnectionCleared y/101 local=null")
				wantParties(r)
			})
		})
	}
}

func TestSpellingInAnotherCaseIsLearntFromAnyEvent(t *testing.T) {
	bothWays(t, []string{"41:CM"}, func(r *fsmtest.Rig) {
		r.Copies("41:CM: Delivered x/41:cm calling=+1")
		wantParties(r, "+1", "41:CM")
	})
}

func TestPartyIsRenamedWhenAnotherMonitorReportedItFirst(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "N")
	r.Raise(state.MaxLevel)
	r.Say("A: Originated x/A calling=A called=101 local=connected\nA: Delivered x/101 calling=A called=101 local=connected").Seen()
	r.Say("N: Delivered x/101 calling=A called=101 local=alerting").Want("1 delivered* N | N=alerting")
	wantParties(r, "A", "N")
}

func TestSpellingIsLearntFromASingleStepConference(t *testing.T) {
	const conferenced = ": Conferenced x/A other=101 cause=singleStepConference local=connected list=x/+1,x/A,x/101"
	for _, order := range [][]string{{"A", "N"}, {"N", "A"}} {
		bothWays(t, []string{"A", "N"}, func(r *fsmtest.Rig) {
			r.Copies("A: Delivered x/A calling=+1 called=A local=alerting\nA: Established x/A calling=+1 called=A local=connected")
			r.Copies(order[0] + conferenced + "\n" + order[1] + conferenced)
			r.Copies("A: ConnectionCleared x/A local=null")
			wantParties(r, "+1", "N")
		})
	}
}

func TestCallFoundByASnapshotEndsByItsConnectionName(t *testing.T) {
	bothWays(t, []string{"N"}, func(r *fsmtest.Rig) {
		r.Failover("N").Snapshot("N", r.Ordinal, "x:connected connection=101")
		wantParties(r, "N")
		r.Copies("N: ConnectionCleared x/101 local=null")
		wantParties(r)
	})
}

func TestPhoneMonitoredUnderTwoNamesIsOneParty(t *testing.T) {
	bothWays(t, []string{"101", "N"}, func(r *fsmtest.Rig) {
		r.Copies("N: Delivered x/101 calling=+1 local=alerting\n101: Delivered x/101 calling=+1 local=alerting").Failover("101", "N")
		r.Snapshot("101", r.Ordinal, "x:alerting").Snapshot("N", r.Ordinal, "x:alerting connection=101").WantStreams("")
		r.Copies("N: ConnectionCleared x/101 local=null\n101: ConnectionCleared x/101 local=null")
		wantParties(r)
	})
}

func TestOtherPartiesAreNotTakenForTheDevice(t *testing.T) {
	for name, events := range map[string]string{
		"a callee whose state is given as local": "N: Delivered x/+1 calling=N called=+1 local=alerting",
		"a group's member":                       "N: Delivered x/101 calling=+1 called=N local=alerting",
		"a monitored member":                     "N: Delivered x/A calling=+1 local=alerting",
		"a callee":                               "N: Delivered x/+1 called=+1 local=connected",
	} {
		r := fsmtest.NewRig(t, "A", "N")
		r.Raise(state.MaxLevel)
		if d, _ := r.Say(events).M.View().Device("pbx", "N"); d.Spellings != nil {
			t.Errorf("%s: learnt %v", name, d.Spellings)
		}
	}
}

func TestReconstructedEventOfARelayedStreamHasTheSwitchsSpelling(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "N")
	r.Raise(state.MaxLevel)
	r.Copies("N: Delivered x/101 calling=+1 local=alerting\nN: ConnectionCleared x/101 local=null").Failover("N")
	r.Snapshot("N", r.Ordinal, "y:alerting connection=101").WantStreams("N: delivered* 2/101 alerting")
}

func TestTransferWithOneOldCallBringsTheCaller(t *testing.T) {
	for _, result := range []string{"x", "y"} {
		t.Run(result, func(t *testing.T) {
			bothWays(t, []string{"101"}, func(r *fsmtest.Rig) {
				r.Copies("101: Delivered x/101 calling=IVR called=101 local=alerting\n101: Established x/101 calling=IVR called=101 local=connected")
				e := r.Parse("101: Transferred x/101 other=101 local=connected list=" + result + "/+1," + result + "/101")
				e.Device, e.Connections[0].Endpoint, e.Connections[1].Endpoint = state.DeviceParty("IVR"), nil, nil
				r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
				wantParties(r, "+1", "101")
				for c := range r.M.View().Calls() {
					if c.Calling.GetId() != "+1" {
						r.Errorf("the calling party is %v", c.Calling)
					}
				}
			})
		})
	}
}
