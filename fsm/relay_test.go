package fsm

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func newRelayRig(t *testing.T, devices ...string) *rig {
	r := newRig(t, devices...)
	r.raise(levelRelay)
	return r.setRelay(true)
}

func (r *rig) setRelay(on bool) *rig {
	r.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &Switch{
		Name: "pbx", Settings: []*fsmpb.Option{{Name: "relay", Value: fmt.Sprint(on)}},
	}}}})
	return r
}

// copies is say for events that carry their message.
func (r *rig) copies(lines string) *rig {
	r.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		e := r.parse(strings.TrimSpace(line))
		v := &fsmpb.Verbatim{Text: []byte(e.Subject.Device), Calls: []string{e.Subject.Call}}
		if e.SecondaryOld != nil {
			v.Calls = append(v.Calls, e.SecondaryOld.Call)
		}
		r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: v})
	}
	return r
}

// failover claims the other link, whose monitors start after a gap.
func (r *rig) failover(devices ...string) *rig {
	r.claim("two")
	for _, d := range devices {
		r.change(d, func(d *Device) { d.MonitoredEpoch = 0 })
		r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: d, Up: true}}})
	}
	r.seen()
	return r
}

// wantStreams compares the call events that CSTA clients get. An asterisk marks a synthesised
// one, and "model" one that comes from the call model.
func (r *rig) wantStreams(lines string) *rig {
	r.Helper()
	var want, got []string
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		want = append(want, strings.TrimSpace(line))
	}
	for _, rec := range r.seen() {
		switch e, ch := rec.GetRelayed(), rec.GetRelayed().GetRebuilt(); {
		case ch != nil:
			got = append(got, fmt.Sprintf("%s: %s* %d/%s %s", e.Device, words(e.Type.String()), ch.Call, ch.Device, stateWord(ch.State)))
		case e != nil:
			got = append(got, fmt.Sprintf("%s: %s %v/%s", e.Device, words(e.Type.String()), e.Verbatim.GetIds(), e.Verbatim.GetText()))
		case rec.GetCall() != nil && !rec.ModelOnly:
			got = append(got, "model "+brief(rec))
		}
	}
	if d := cmp.Diff(want, got); d != "" {
		r.Errorf("streams (-want +got):\n%s", d)
	}
	return r
}

const (
	relayedRinging = `
		100: Originated x/100 calling=100 called=200 local=connected
		100: Delivered x/200 calling=100 called=200 local=connected
		200: Delivered x/200 calling=100 called=200 local=alerting`
	relayedTalking = relayedRinging + `
		100: Established x/200 calling=100 called=200 local=connected
		200: Established x/200 calling=100 called=200 local=connected`
)

func TestEveryCopyIsRelayedOnce(t *testing.T) {
	r := newRelayRig(t, "100", "200").copies(relayedTalking)
	r.seen()
	r.copies(`
		100: Held x/100 local=hold
		100: Held x/100 local=hold
		100: ConnectionCleared x/100 local=null`).pass(6000).copies(`
		200: Held x/100 local=connected
		200: ConnectionCleared x/100 local=connected
		200: ConnectionCleared x/200 local=null`).wantStreams(`
		100: held [1]/100
		100: held [1]/100
		100: connectioncleared [1]/100
		200: held [1]/100
		200: connectioncleared [1]/100
		200: connectioncleared [1]/200`)
	if r.pass(hour).pass(hour); r.m.s.relayed.len() != 0 {
		t.Errorf("%d calls are left", r.m.s.relayed.len())
	}
}

// A monitor may start in the middle of a call, so that the model cannot use its first events.
func TestCallJoinedMidwayHasOneID(t *testing.T) {
	for first, want := range map[string]string{
		"100: Diverted x/100 local=null":               "100: diverted [1]/100",
		"100: Held x/100 local=hold":                   "100: held [1]/100",
		"100: ConnectionCleared x/300 local=connected": "100: connectioncleared [1]/300",
	} {
		r := newRelayRig(t, "100", "200")
		r.seen()
		r.copies(first).copies("200: Delivered x/200 calling=100 called=200 local=alerting").wantStreams(want + "\n200: delivered [1]/200")
		if c := r.m.s.calls.at(1); r.m.s.calls.len() != 1 || connOf(c, "200") == nil {
			t.Errorf("%s: the model has %d calls, and call 1 is %v", first, r.m.s.calls.len(), c)
		}
	}
}

// The model must not take a relayed ID for a call that it knows: it would report a transfer
// without parties.
func TestRelayDoesNotChangeTheModel(t *testing.T) {
	r := newRelayRig(t, "100", "200")
	r.seen()
	r.copies(`
		100: Held x/100 local=hold
		100: Retrieved x/100 local=connected
		100: Transferred x/100 other=200 local=null list=x/900<x/900`)
	for _, rec := range r.seen() {
		if rec.GetCall() != nil {
			t.Errorf("the model reports %s", brief(rec))
		}
	}
}

// A client's snapshot may be answered before the first resync of its device.
func TestCallShownByAClientsSnapshotIsNotAnnounced(t *testing.T) {
	r := newRelayRig(t, "100")
	intent := r.client()(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "100", Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
	r.failover("100").change("100", func(d *Device) { d.Compared = false })
	r.fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE,
		Reported: &fsmpb.DeviceSnapshot{Device: "100", CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_CONNECTED}}},
	}}})
	r.snapshot("100", r.ordinal, "x:connected calling=900 called=100 parties=900:connected,100:connected").wantStreams("")
	r.copies("100: Held x/100 local=hold").wantStreams("100: held [1]/100")
}

func TestRepairOnlyTheStreamThatLostItsCopy(t *testing.T) {
	r := newRelayRig(t, "100", "200").copies(relayedRinging+`
		100: Established x/200 calling=100 called=200 local=connected`).failover("100", "200")
	const call = "y:connected calling=100 called=200 parties=100:connected,200:connected"
	r.snapshot("100", r.ordinal, call).snapshot("200", r.ordinal, call).wantStreams(`200: established* 1/200 connected`)
	r.copies(`200: Held y/200 local=hold`).wantStreams(`200: held [1]/200`)
}

func TestRepairEndsACallThatOneStreamSawEnd(t *testing.T) {
	r := newRelayRig(t, "100", "200").copies(relayedTalking+`
		100: ConnectionCleared x/100 local=null`).failover("100", "200")
	r.snapshot("100", r.ordinal).snapshot("200", r.ordinal).wantStreams(`200: connectioncleared* 1/200 null`)
}

func TestRepairATransferThatOneStreamCarried(t *testing.T) {
	r := newRelayRig(t, "100", "200", "300").copies(relayedTalking+`
		200: Held x/200 local=hold
		100: Held x/200 local=connected
		200: Originated z/200 calling=200 called=300 local=connected
		300: Delivered z/300 calling=200 called=300 local=alerting
		200: Delivered z/300 calling=200 called=300 local=connected
		100: Transferred x/200 second=z/200 other=300 local=connected list=x/100<x/100,x/300<z/300`).failover("100", "200", "300")
	const parties = " calling=100 called=300 parties=100:connected,300:alerting"
	r.snapshot("100", r.ordinal, "y:connected"+parties).snapshot("200", r.ordinal).snapshot("300", r.ordinal, "y:alerting"+parties).wantStreams(`
		200: transferred* 1/200 null
		300: transferred* 1/200 alerting`)
	r.copies(`300: Established y/300 local=connected`).wantStreams(`300: established [1]/300`)
}

func TestCallThatBeganInTheGapIsAnnounced(t *testing.T) {
	r := newRelayRig(t, "200").failover("200")
	r.snapshot("200", r.ordinal, "y:connected calling=555 called=200 parties=555:connected,200:connected").wantStreams(`
		200: delivered* 1/200 alerting
		200: established* 1/200 connected`)
}

func TestEventWaitsUntilItsCallIsIdentified(t *testing.T) {
	r := newRelayRig(t, "100", "200").copies(relayedTalking + `
		200: Held x/200 local=hold
		200: Delivered z/200 calling=555 called=200 local=alerting
		200: Established z/200 calling=555 called=200 local=connected
		200: Held z/200 local=hold`).failover("200")
	r.copies(`200: Retrieved q/200 local=connected`).wantStreams(``)
	r.snapshot("200", r.ordinal,
		"p:hold calling=100 called=200 parties=100:connected,200:hold",
		"q:connected calling=555 called=200 parties=555:connected,200:connected",
	).wantStreams(`200: retrieved [2]/200`)
}

func TestRelayIsTurnedOnAndOffBetweenCopies(t *testing.T) {
	r := newRelayRig(t, "100", "200").setRelay(false).say(relayedTalking)
	r.seen()
	r.say(`100: Held x/100 local=hold`).setRelay(true).copies(`
		200: Held x/100 local=connected
		100: Retrieved x/100 local=connected`).setRelay(false).copies(`
		200: Retrieved x/100 local=connected`).say(`
		200: Held x/200 local=hold`).wantStreams(`
		model 1 held 100 | 100=hold 200=connected
		100: retrieved [1]/100
		200: retrieved [1]/100
		model 1 held 200 | 100=connected 200=hold`)
}

func TestModelDoesNotRevealAWithheldNumber(t *testing.T) {
	r := newRelayRig(t, "100", "200").copies(`100: Originated x/100 calling=100 called=200 local=connected`)
	r.seen()
	e := r.parse(`200: Delivered x/200 called=200 local=alerting`)
	e.Calling = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: &fsmpb.Verbatim{}})
	r.copies(`100: Established x/200 calling=100 called=200 local=connected`)
	var kinds []fsmpb.Party_Kind
	for _, rec := range r.seen() {
		if c := rec.GetCall(); c != nil {
			kinds = append(kinds, c.Calling.GetKind())
		}
	}
	if d := cmp.Diff([]fsmpb.Party_Kind{fsmpb.Party_RESTRICTED, fsmpb.Party_RESTRICTED}, kinds); d != "" {
		t.Errorf("calling parties (-want +got):\n%s", d)
	}
}

// RELAY_HISTORIES sets the number of seeds.
func TestRandomRelayedHistories(t *testing.T) {
	seeds, _ := strconv.ParseUint(os.Getenv("RELAY_HISTORIES"), 10, 64)
	var repairs uint64
	for n := range max(seeds, 2) {
		h := &history{choices: seed(n), m: New(), now: 1_700_000_000_000, relay: true}
		if _, err := h.run(600); err != nil {
			t.Fatalf("seed %d: %v", n, err)
		}
		checkRestored(t, h.m)
		repairs += h.m.s.counters.Repairs
	}
	if t.Log(repairs, "events were synthesised"); repairs == 0 {
		t.Error("no stream was repaired")
	}
}
