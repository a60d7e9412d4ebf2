package tracks_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// request has a client send a request, and returns a function that applies the switch's response.
func (r rig) request(name, device string) (respond func(o *fsmpb.Outcome, callID string)) {
	q := &fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: device, Relay: &fsmpb.Relay{Name: name}}
	if name == "MakeCall" {
		q.Service, q.Destination = fsmpb.Service_MAKE_CALL, "+3"
	}
	intent := r.Client()(q)
	return func(o *fsmpb.Outcome, callID string) {
		o.Intent, o.Result = intent, fsmpb.OutcomeResult_DONE
		r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{callID}}, Body: &fsmpb.Fact_Outcome{Outcome: o}})
	}
}

// wantResponse compares the call IDs in the responses since the last comparison.
func (r rig) wantResponse(want ...uint64) {
	r.Helper()
	var got []uint64
	for _, rec := range r.Seen() {
		got = append(got, rec.GetReply().GetDone().GetVerbatim().GetIds()...)
	}
	if !slices.Equal(got, want) {
		r.Errorf("the responses have the call IDs %v, want %v", got, want)
	}
}

func (r rig) loseEvents() {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: new(fsmpb.EventsLost)}})
}

func TestResponseInAGapWaitsForTheSnapshot(t *testing.T) {
	for _, service := range []string{"SnapshotDevice", "SnapshotCall", "SingleStepTransferCall"} {
		for caller, want := range map[string]uint64{"+1": 1, "+2": 2} {
			t.Run(service+caller, func(t *testing.T) {
				r, o := newRig(t, state.MaxLevel, talking), new(fsmpb.Outcome)
				respond := r.request(service, "A")
				r.loseEvents()
				switch service {
				case "SnapshotDevice":
					o.Reported = r.ParseSnapshot("A", 0, "x:hold")
				case "SingleStepTransferCall":
					o.Connection = fsmtest.Conn("x/B")
				}
				respond(o, "x")
				r.wantResponse()
				r.snapshot("A", "x:hold calling="+caller+" called=A parties=A:hold,"+caller+":connected").wantResponse(want)
			})
		}
	}
}

func TestClientsSnapshotIdentifiesTheCallOfARefusedDevice(t *testing.T) {
	for listed, want := range map[string]uint64{"y:connected far=+1": 1, "y:connected linkage=L": 1, "x:connected far=+2": 2} {
		t.Run(listed, func(t *testing.T) {
			r := newRig(t, state.MaxLevel, ringing+" linkage=L")
			r.Claim("two")
			r.Change("A", func(d *fsmpb.Device) { d.MonitoredEpoch, d.Refused = 0, true })
			reported := r.ParseSnapshot("A", r.Ordinal, listed)
			r.request("SnapshotDevice", "A")(&fsmpb.Outcome{Reported: reported}, reported.Calls[0].Call)
			r.wantResponse(want)
		})
	}
}

func TestEqualIDInAClientsSnapshotContinuesNoCall(t *testing.T) {
	for _, refused := range []bool{false, true} {
		r := newRig(t, state.MaxLevel, ringing+" linkage=L")
		if r.Failover("B", "Q"); !refused {
			r.Failover(devices...)
		}
		r.Change("A", func(d *fsmpb.Device) { d.Refused = refused })
		r.request("SnapshotDevice", "A")(&fsmpb.Outcome{Reported: r.ParseSnapshot("A", r.Ordinal, "x:connected")}, "x")
		r.Pass(state.Second)
		r.wantResponse(2)
	}
}

func TestResponseWaitsLessThanAnEarlierEvent(t *testing.T) {
	r := newRig(t, state.MaxLevel, talking)
	respond := r.request("SnapshotDevice", "A")
	r.loseEvents()
	r.Copies("B: Held z/B local=hold")
	respond(&fsmpb.Outcome{Reported: r.ParseSnapshot("A", 0, "x:connected far=+1")}, "x")
	r.Pass(state.Second)
	r.wantResponse(1)
	r.wantAwaited("B")
}

func TestRequestWhoseResponseWaitsDoesNotExpire(t *testing.T) {
	r := newRig(t, state.MaxLevel, talking)
	respond := r.request("SnapshotDevice", "A")
	r.Pass(r.M.View().Settings().IntentMs - 100)
	r.loseEvents()
	respond(&fsmpb.Outcome{Reported: r.ParseSnapshot("A", 0, "x:connected far=+1")}, "x")
	r.wantResponse()
	r.Pass(100)
	r.wantResponse(1)
}

func TestNewCallUnderAnOrphansIDDoesNotWait(t *testing.T) {
	r := newRig(t, state.MaxLevel, talking)
	respond := r.request("MakeCall", "B")
	r.loseEvents()
	respond(&fsmpb.Outcome{Connection: fsmtest.Conn("x/B")}, "x")
	r.wantResponse(2)
}

func TestMessageWithoutADeviceDoesNotWait(t *testing.T) {
	r := newRig(t, state.MaxLevel, talking)
	r.loseEvents()
	r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_FromSwitch{FromSwitch: new(fsmpb.SwitchMessage)}})
	if !slices.ContainsFunc(r.Seen(), func(rec *fsmpb.Record) bool { return rec.GetFromSwitch() != nil }) {
		t.Error("the message waits, so the next one of its dialogue can overtake it")
	}
}

func TestCallThatAResponseAnnouncesIsNotOneFromBeforeTheGap(t *testing.T) {
	r := newRig(t, state.MaxLevel, "B: Delivered x/B calling=+2 called=B local=alerting")
	r.Claim(r.Link)
	r.snapshot("A").snapshot("B").snapshot("Q")
	r.request("SnapshotDevice", "A")(&fsmpb.Outcome{Reported: r.ParseSnapshot("A", r.Ordinal, "x:alerting far=+1")}, "x")
	r.Copies(ringing).WantCalls("2 +1=connected A=alerting")
}
