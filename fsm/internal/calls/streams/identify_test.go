package streams_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// unidentifiedRig has had a failover without a gap, after which no call ID is known.
func unidentifiedRig(t *testing.T, before string) gapRig {
	r := newGapRig(t, before)
	for _, device := range []string{"100", "200", "300"} {
		r.Change(device, func(d *fsmpb.Device) { d.Compared = true })
	}
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Seen()
	return r
}

func TestStreamIdentifiesTheCallOfALaggingMonitor(t *testing.T) {
	const ringing = fsmtest.RelayedRinging + "\n100: Established x/200 calling=100 called=200 local=connected"
	for name, c := range map[string]struct{ before, after, want string }{
		"an answer": {ringing, "200: Established z/200 calling=100 called=200 local=connected", "200: established 1/200"},
		"an exit": {
			fsmtest.RelayedTalking + "\n100: ConnectionCleared x/100 local=null",
			"200: ConnectionCleared z/100 local=connected", "200: connectioncleared 1/100",
		},
		"an ended call": {
			fsmtest.RelayedTalking + "\n200: ConnectionCleared x/100 local=connected\n200: ConnectionCleared x/200 local=null",
			"100: ConnectionCleared z/100 local=null", "100: connectioncleared 1/100",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := unidentifiedRig(t, c.before)
			r.Copies(c.after)
			r.want(c.want)
		})
	}
}

// The caller's monitor was so late that its first event comes on the new link, under an unknown ID.
func TestStreamsThatHaveStartedOneCallTwiceKeepTheirIDs(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	const answer = ": Established z/200 calling=100 called=200 local=connected"
	for name, known := range map[string][]*fsmpb.KnownCall{"by an event": nil, "by a late copy": {{Call: 1, Name: "z"}}} {
		t.Run(name, func(t *testing.T) {
			r := unidentifiedRig(t, "200: Delivered x/200 calling=100 called=200 local=alerting")
			r.Copies("100: ServiceInitiated z/100 local=initiated\n100: Originated z/100 calling=100 called=200 local=connected").Seen()
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{Calls: known}}})
			r.Copies("200" + answer + "\n100" + answer)
			fsmtest.CheckRestored(t, r.M)
			r.Copies("200: ConnectionCleared z/200 local=null\n100: ConnectionCleared z/100 local=null")
			r.want("200: established 1/200", "100: established 2/200", "200: connectioncleared 1/200", "100: connectioncleared 2/100")
			r.Pass(6 * state.Second).Copies("200: Delivered z/200 calling=+1 called=200 cause=newCall local=alerting")
			r.want("200: delivered 3/200")
		})
	}
}

func TestForwardedCallIsNotTakenForARingingOne(t *testing.T) {
	for _, caller := range []string{"", " calling=300"} {
		r := unidentifiedRig(t, "200: Delivered x/200 calling=+1 called=200 local=alerting")
		r.Copies("300: Originated z/300 calling=300 called=200 local=connected\n200: Diverted z/200 to=+2 local=null" + caller)
		r.want("300: originated 2/300", "200: diverted 2/200")
	}
}

func TestThirdStreamJoinsTheCallOfASecondBinding(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := unidentifiedRig(t, "200: Delivered x/200 calling=100 called=200 local=alerting")
	r.Copies(`100: ServiceInitiated z/100 local=initiated
		100: Originated z/100 calling=100 called=200 local=connected
		200: Established z/200 calling=100 called=200 local=connected
		100: ConnectionCleared z/100 local=null`).Seen()
	r.Copies("300: Delivered z/300 calling=100 called=200 local=alerting\n200: Held z/200 local=hold")
	r.want("300: delivered 1/300", "200: held 1/200")
}

func TestMergerWithoutAPrimaryCallIdentifiesNothing(t *testing.T) {
	r := unidentifiedRig(t, fsmtest.RelayedTalking)
	e := r.Parse("100: Transferred y/100 second=z/100 list=z/200<z/200")
	e.Subject, e.Device = nil, state.DeviceParty("100")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: new(fsmpb.Verbatim)})
	r.Copies("100: Held x/100 local=hold").Seen()
	r.WantCalls("1 100=hold 200=connected")
}
