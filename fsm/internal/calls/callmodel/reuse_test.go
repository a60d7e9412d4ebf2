package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Some phones give the next call the ID of the last one, which ended a moment ago.
func TestNameUsedAgainByTheNextCall(t *testing.T) {
	for name, next := range map[string][2]string{
		"outgoing": {`
			A: ServiceInitiated x/A
			A: Originated x/A calling=A called=O
			A: NetworkReached x/O calling=A called=O
			A: Established x/O calling=A called=O
			A: ConnectionCleared x/A`, `
			2 serviceinitiated A | A=initiated
			2 originated A | A=connected
			2 networkreached O | A=connected O=connected
			2 established O | A=connected O=connected
			2 connectioncleared A | A=null O=connected
			2 connectioncleared* O | O=null`},
		"incoming": {`
			A: Delivered x/A calling=P called=A
			A: Established x/A calling=P called=A
			A: ConnectionCleared x/P
			A: ConnectionCleared x/A`, `
			2 delivered A | P=connected A=alerting
			2 established A | P=connected A=connected
			2 connectioncleared P | P=null A=connected
			2 connectioncleared A | A=null`},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A")
			r.Raise(state.LevelCallIDReuse)
			r.Say(`
				A: ServiceInitiated x/A
				A: Originated x/A calling=A called=O
				A: Delivered x/O calling=A called=O
				A: ConnectionCleared x/A`)
			r.Seen()
			r.Now += 100
			r.Say(next[0])
			r.Want(next[1])
			r.WantCalls("")
		})
	}
}

// Who parks a call and takes it back is in it again.
func TestDeviceComesBackAtOnce(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelCallIDReuse)
	r.Seen()
	r.Say(`
		B: Diverted x/B to=P cause=park
		A: Diverted x/B to=P cause=park`)
	r.Now += 1000
	r.Say(`
		B: Established x/B calling=A called=B cause=callPickup
		A: Established x/B calling=A called=B cause=callPickup
		B: Held x/B
		A: Held x/B`)
	r.Want(`
		1 diverted B | A=connected B=null
		1 established B | A=connected B=connected
		1 held B | A=connected B=hold`)
}

// A party outside that answers is connected before, as far as the network is.
func TestAnsweredOutside(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCallIDReuse)
	r.Say(`
		A: Originated x/A calling=A called=O
		A: NetworkReached x/O calling=A called=O
		A: Established x/O calling=A called=O
		A: Established x/O calling=A called=O`)
	r.Want(`
		1 originated A | A=connected
		1 networkreached O | A=connected O=connected
		1 established O | A=connected O=connected`)
}

// Nobody hears what becomes of a call that went outside, and a switch may use its name again.
func TestNameOfCallThatWentOutside(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCallIDReuse)
	r.Say(`
		A: Delivered x/A calling=P called=A
		A: Diverted x/A to=O cause=redirected`)
	r.Seen()
	r.Say(`A: Delivered x/A calling=Q called=A cause=newCall`)
	r.Want(`
		1 connectioncleared* P | P=null
		2 delivered A | Q=connected A=alerting`)
	if n := fsmtest.Data(r.M).Counters.StuckCleared; n > 0 {
		t.Errorf("%d parties were taken for stuck", n)
	}
}

// Events were lost, and a name is another call's by now: who calls is said rightly from there on.
func TestCallerOfAnotherCallByThatName(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCallIDReuse)
	r.Say(`
		A: Delivered x/A calling=P called=A
		A: Established x/A calling=P called=A`)
	r.Snapshot("A", r.Ordinal, "x:connected far=Q calling=Q called=A parties=Q:connected,A:connected")
	r.WantCalls("1 A=connected Q=connected")
	if c, _ := fsmtest.Live(r.M).Call(1); c.GetCalling().GetId() != "Q" {
		t.Errorf("%v", c)
	}
}

// A switch may begin to tell of a call with what ends or follows a ringing that it didn't tell.
func TestFirstHeardInTheMiddle(t *testing.T) {
	for name, c := range map[string][2]string{
		"forwarded at once": {`A: Diverted x/A calling=P called=A to=O cause=callForwardImmediate`, `
			1 diverted A | P=connected A=null`},
		"picked up": {`A: Established x/A calling=P called=B cause=callPickup`, `
			1 established A | P=connected A=connected`},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(state.LevelCallIDReuse)
			r.Say(c[0])
			r.Want(c[1])
		})
	}
}

// A switch may name the connection of a caller who gives no number when somebody answers him.
func TestAnsweredAnonymousCaller(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCallIDReuse)
	r.Say(`A: Delivered x/A calling=? called=A`)
	e := r.Parse(`A: Established x/T1 calling=? called=A`)
	e.Device = state.DeviceParty("A")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	r.Want(`
		1 delivered A | A=alerting
		1 established A | A=connected`)
}

// A request is answered with a call of which no event comes before the link is lost: it is found again.
func TestExpectedCallIsFound(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelCallIDReuse)
	l, _ := fsmtest.Live(r.M).Link("one")
	id := r.Txn().Calls.Expect(l, "x", "A", "B")
	r.Claim("two")
	r.Snapshot("A", r.Ordinal, "y:connected far=B calling=A called=B parties=A:connected,B:alerting")
	r.WantCalls("1 A=connected B=alerting")
	if id != 1 {
		t.Errorf("call %d was expected", id)
	}
}

// An event under a new name may be about the call that rings there: only a comparison can tell.
func TestAnsweredUnderAnotherName(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelCallIDReuse)
	r.Say(`
		A: Delivered x/A calling=P called=A
		A: Established y/A calling=P called=A`)
	r.WantCalls("1 P=connected A=alerting")
	r.WantVerified("A", false)
}

func TestOriginationOfAnotherCallIsNoLateCopy(t *testing.T) {
	for name, c := range map[string]struct{ ended, starts, want string }{
		"another linkage ID": {"calling=A linkage=1", " linkage=2", "2 serviceinitiated A | A=initiated"},
		"another caller":     {"calling=555", "", "2 serviceinitiated A | A=initiated"},
		"the same caller":    {"calling=A", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(state.LevelContinuity)
			r.Say("B: Delivered x/B " + c.ended + "\nB: Established x/A\nB: ConnectionCleared x/A\nB: ConnectionCleared x/B").Seen()
			r.Say("A: ServiceInitiated x/A" + c.starts).Want(c.want)
		})
	}
}
