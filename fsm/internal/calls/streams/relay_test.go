package streams_test

import (
	"os"
	"strconv"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestEveryCopyIsRelayedOnce(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").Copies(fsmtest.RelayedTalking)
	r.Seen()
	r.Copies(`
		100: Held x/100 local=hold
		100: Held x/100 local=hold
		100: ConnectionCleared x/100 local=null`).Pass(6000).Copies(`
		200: Held x/100 local=connected
		200: ConnectionCleared x/100 local=connected
		200: ConnectionCleared x/200 local=null`).WantStreams(`
		100: held [1]/100
		100: held [1]/100
		100: connectioncleared [1]/100
		200: held [1]/100
		200: connectioncleared [1]/100
		200: connectioncleared [1]/200`)
	if r.Pass(state.Hour).Pass(state.Hour); fsmtest.Data(r.M).RelayedCalls.Len() != 0 {
		t.Errorf("%d calls are left", fsmtest.Data(r.M).RelayedCalls.Len())
	}
}

// A monitor may start in the middle of a call, so that the model cannot use its first events.
func TestCallJoinedMidwayHasOneID(t *testing.T) {
	for first, want := range map[string]string{
		"100: Diverted x/100 local=null":               "100: diverted [1]/100",
		"100: Held x/100 local=hold":                   "100: held [1]/100",
		"100: ConnectionCleared x/300 local=connected": "100: connectioncleared [1]/300",
	} {
		r := fsmtest.NewRelayRig(t, "100", "200")
		r.Seen()
		r.Copies(first).Copies("200: Delivered x/200 calling=100 called=200 local=alerting").WantStreams(want + "\n200: delivered [1]/200")
		if c := fsmtest.Data(r.M).Calls.At(1); fsmtest.Data(r.M).Calls.Len() != 1 || state.ConnOf(c, "200") == nil {
			t.Errorf("%s: the model has %d calls, and call 1 is %v", first, fsmtest.Data(r.M).Calls.Len(), c)
		}
	}
}

// The model must not take a relayed ID for a call that it knows: it would report a transfer
// without parties.
func TestRelayDoesNotChangeTheModel(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200")
	r.Seen()
	r.Copies(`
		100: Held x/100 local=hold
		100: Retrieved x/100 local=connected
		100: Transferred x/100 other=200 local=null list=x/900<x/900`)
	for _, rec := range r.Seen() {
		if rec.GetCall() != nil {
			t.Errorf("the model reports %s", fsmtest.Brief(rec))
		}
	}
}

// A client's snapshot may be answered before the first resync of its device.
func TestCallShownByAClientsSnapshotIsNotAnnounced(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100")
	intent := r.Client()(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "100", Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
	r.Failover("100").Change("100", func(d *fsmpb.Device) { d.Compared = false })
	r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE,
		Reported: &fsmpb.DeviceSnapshot{Device: "100", CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_CONNECTED}}},
	}}})
	r.Snapshot("100", r.Ordinal, "x:connected calling=900 called=100 parties=900:connected,100:connected").WantStreams("")
	r.Copies("100: Held x/100 local=hold").WantStreams("100: held [1]/100")
}

func TestRepairOnlyTheStreamThatLostItsCopy(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").Copies(fsmtest.RelayedRinging+`
		100: Established x/200 calling=100 called=200 local=connected`).Failover("100", "200")
	const call = "y:connected calling=100 called=200 parties=100:connected,200:connected"
	r.Snapshot("100", r.Ordinal, call).Snapshot("200", r.Ordinal, call).WantStreams(`200: established* 1/200 connected`)
	r.Copies(`200: Held y/200 local=hold`).WantStreams(`200: held [1]/200`)
}

func TestRepairEndsACallThatOneStreamSawEnd(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").Copies(fsmtest.RelayedTalking+`
		100: ConnectionCleared x/100 local=null`).Failover("100", "200")
	r.Snapshot("100", r.Ordinal).Snapshot("200", r.Ordinal).WantStreams(`200: connectioncleared* 1/200 null`)
}

func TestRepairATransferThatOneStreamCarried(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200", "300").Copies(fsmtest.RelayedTalking+`
		200: Held x/200 local=hold
		100: Held x/200 local=connected
		200: Originated z/200 calling=200 called=300 local=connected
		300: Delivered z/300 calling=200 called=300 local=alerting
		200: Delivered z/300 calling=200 called=300 local=connected
		100: Transferred x/200 second=z/200 other=300 local=connected list=x/100<x/100,x/300<z/300`).Failover("100", "200", "300")
	const parties = " calling=100 called=300 parties=100:connected,300:alerting"
	r.Snapshot("100", r.Ordinal, "y:connected"+parties).Snapshot("200", r.Ordinal).Snapshot("300", r.Ordinal, "y:alerting"+parties).WantStreams(`
		200: transferred* 1/200 null
		300: transferred* 1/200 alerting`)
	r.Copies(`300: Established y/300 local=connected`).WantStreams(`300: established [1]/300`)
}

func TestCallThatBeganInTheGapIsAnnounced(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "200").Failover("200")
	r.Snapshot("200", r.Ordinal, "y:connected calling=555 called=200 parties=555:connected,200:connected").WantStreams(`
		200: delivered* 1/200 alerting
		200: established* 1/200 connected`)
}

func TestEventWaitsUntilItsCallIsIdentified(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").Copies(fsmtest.RelayedTalking + `
		200: Held x/200 local=hold
		200: Delivered z/200 calling=555 called=200 local=alerting
		200: Established z/200 calling=555 called=200 local=connected
		200: Held z/200 local=hold`).Failover("200")
	r.Copies(`200: Retrieved q/200 local=connected`).WantStreams(``)
	r.Snapshot("200", r.Ordinal,
		"p:hold calling=100 called=200 parties=100:connected,200:hold",
		"q:connected calling=555 called=200 parties=555:connected,200:connected",
	).WantStreams(`200: retrieved [2]/200`)
}

func TestRelayIsTurnedOnAndOffBetweenCopies(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").SetRelay(false).Say(fsmtest.RelayedTalking)
	r.Seen()
	r.Say(`100: Held x/100 local=hold`).SetRelay(true).Copies(`
		200: Held x/100 local=connected
		100: Retrieved x/100 local=connected`).SetRelay(false).Copies(`
		200: Retrieved x/100 local=connected`).Say(`
		200: Held x/200 local=hold`).WantStreams(`
		model 1 held 100 | 100=hold 200=connected
		100: retrieved [1]/100
		200: retrieved [1]/100
		model 1 held 200 | 100=connected 200=hold`)
}

func TestModelDoesNotRevealAWithheldNumber(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "100", "200").Copies(`100: Originated x/100 calling=100 called=200 local=connected`)
	r.Seen()
	e := r.Parse(`200: Delivered x/200 called=200 local=alerting`)
	e.Calling = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: &fsmpb.Verbatim{}})
	r.Copies(`100: Established x/200 calling=100 called=200 local=connected`)
	var kinds []fsmpb.Party_Kind
	for _, rec := range r.Seen() {
		if c := rec.GetCall(); c != nil {
			kinds = append(kinds, c.Calling.GetKind())
		}
	}
	if d := gocmp.Diff([]fsmpb.Party_Kind{fsmpb.Party_RESTRICTED, fsmpb.Party_RESTRICTED}, kinds); d != "" {
		t.Errorf("calling parties (-want +got):\n%s", d)
	}
}

// RELAY_HISTORIES sets the number of seeds.
func TestRandomRelayedHistories(t *testing.T) {
	seeds, _ := strconv.ParseUint(os.Getenv("RELAY_HISTORIES"), 10, 64)
	var repairs uint64
	for n := range max(seeds, 2) {
		h := &fsmtest.History{Choices: fsmtest.Seed(n), M: fsm.New(), Now: 1_700_000_000_000, Relay: true}
		if _, err := h.Run(600); err != nil {
			t.Fatalf("seed %d: %v", n, err)
		}
		fsmtest.CheckRestored(t, h.M)
		repairs += fsmtest.Data(h.M).Counters.Repairs
	}
	if t.Log(repairs, "events were synthesised"); repairs == 0 {
		t.Error("no stream was repaired")
	}
}
