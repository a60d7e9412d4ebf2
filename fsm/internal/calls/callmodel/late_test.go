package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// What happens again at once, or out of turn, must not be told twice either.

// The copies for the caller come after those for the callee, and the caller had given up.
func TestCopiesOfAShortCall(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		B: Delivered x/B calling=A called=B
		B: ConnectionCleared x/A
		B: ConnectionCleared x/B`)
	r.Want(`
		1 originated* A | A=connected
		1 delivered B | A=connected B=alerting
		1 connectioncleared A | A=null B=alerting
		1 connectioncleared B | B=null`)
	r.Now += 50
	r.Say(`
		A: ServiceInitiated x/A
		A: Originated x/A calling=A called=B
		A: Delivered x/B calling=A called=B
		A: ConnectionCleared x/A`)
	r.Want("").WantCalls("")
	r.WantVerified("A", true).WantVerified("B", true)
}

// A connection may be named by an ID that lives only as long as the call.
func TestConnectionHasANameOfItsOwn(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelLateCopies)
	for _, line := range []string{"A: Delivered x/d17 calling=555 called=A", "A: Established x/d17 calling=555 called=A"} {
		e := r.Parse(line)
		e.Device = state.DeviceParty("A")
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
	r.Say(`A: ConnectionCleared x/d17`)
	r.Want(`
		1 delivered A | 555=connected A=alerting
		1 established A | 555=connected A=connected
		1 connectioncleared A | 555=connected A=null
		1 connectioncleared* 555 | 555=null`)
	r.WantCalls("")
}

// A call is forwarded, and the caller's number is written otherwise at the next device.
func TestForwardedCallerWrittenOtherwise(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Delivered x/A calling=030555 called=A data=vip
		A: Diverted x/A to=B
		B: Delivered x/B calling=+4930555 called=A last=A cause=redirected`)
	r.Want(`
		1 delivered A | 030555=connected A=alerting
		1 diverted A | 030555=connected A=null
		1 delivered B | 030555=connected B=alerting`)
	if c, _ := fsmtest.Live(r.M).Call(1); string(c.GetData().GetCorrelator()) != "vip" {
		t.Errorf("its data are gone: %v", c)
	}
}

// A transferred call keeps the first call's ID and the second one's linkage ID, and copies of its end are late.
func TestLateCopyUnderJoinedLinkage(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "P", "Q", "C")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		P: Originated x/P calling=P called=A linkage=L1
		P: Delivered x/A calling=P called=A linkage=L1
		A: Delivered x/A calling=P called=A linkage=L1
		A: Established x/A calling=P called=A linkage=L1
		P: Established x/A calling=P called=A linkage=L1
		A: Held x/A linkage=L1
		P: Held x/A linkage=L1
		A: Originated y/A calling=A called=Q linkage=L2
		A: Queued y/Q calling=A called=Q linkage=L2
		Q: Queued y/Q calling=A called=Q linkage=L2`)
	e := "Transferred x/A second=y/A other=Q linkage=L2 list=x/P<x/P,x/Q<y/Q"
	r.Say("A: " + e + "\nP: " + e + "\nQ: " + e)
	r.Say(`
		Q: Diverted x/Q to=C linkage=L2
		P: Diverted x/Q to=C linkage=L2
		P: Delivered x/C calling=P called=Q linkage=L2
		P: ConnectionCleared x/C linkage=L2
		P: ConnectionCleared x/P linkage=L2`)
	r.WantCalls("")
	r.Seen()
	r.Say(`
		C: Delivered x/C calling=P called=Q linkage=L2
		C: ConnectionCleared x/C linkage=L2`)
	r.Want("").WantCalls("")
}

// After a takeover A is compared already, B isn't, and A picks up what rings at B.
func TestPickedUpAfterTakeover(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelLateCopies)
	r.Say(`B: Delivered x/B calling=P called=B data=vip`)
	r.Now += 8000
	r.Claim("two")
	r.Snapshot("A", r.Ordinal)
	r.Say(`A: Established z/A calling=P called=B cause=callPickup`)
	for range 3 {
		r.Snapshot("B", r.Ordinal)
		r.Snapshot("A", r.Ordinal, "z:connected far=P calling=P called=B parties=P:connected,A:connected")
	}
	r.WantCalls("1 P=connected A=connected")
}

// An announcement answers first, and then somebody outside.
func TestAnsweredOutsideAfterAnnouncement(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "V")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Originated x/A calling=A called=V
		A: Delivered x/V calling=A called=V
		A: Established x/V calling=A called=V
		A: Diverted x/V to=O
		A: NetworkReached x/O calling=A called=V
		A: Established x/O calling=A called=V`)
	r.Want(`
		1 originated A | A=connected
		1 delivered V | A=connected V=alerting
		1 established V | A=connected V=connected
		1 diverted V | A=connected V=null
		1 networkreached O | A=connected O=connected
		1 established O | A=connected O=connected`)
}

// A queue offers a call to an agent twice; his copies come later.
func TestOfferedTwice(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "Q", "C")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Originated x/A calling=A called=Q
		A: Queued x/Q calling=A called=Q
		A: Diverted x/Q to=C
		A: Delivered x/C calling=A called=Q
		A: Diverted x/C to=Q
		A: Queued x/Q calling=A called=Q
		A: Diverted x/Q to=C
		A: Delivered x/C calling=A called=Q`)
	r.Seen()
	r.Say(`
		C: Delivered x/C calling=A called=Q
		C: Diverted x/C to=Q
		C: Delivered x/C calling=A called=Q`)
	r.Want("").WantCalls("1 A=connected C=alerting")
}

// The leader dies during a short call, of which the callee's copies are behind.
func TestTakeoverDuringShortCall(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Originated x/A calling=A called=B
		A: Delivered x/B calling=A called=B`)
	r.Claim("one")
	r.Seen()
	r.Say(`
		A: ConnectionCleared x/B
		A: ConnectionCleared x/A`)
	r.Seen()
	r.Say(`
		B: Delivered x/B calling=A called=B
		B: ConnectionCleared x/B`)
	r.Want("").WantCalls("")
}

// A phone calls one that forwards at once, and the switch tells the callee first.
func TestForwardedAtOnceCalleeFirst(t *testing.T) {
	r := fsmtest.NewRig(t, "P", "A")
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Diverted x/A calling=P called=A to=O cause=callForwardImmediate
		P: Originated x/P calling=P called=A
		P: Diverted x/A calling=P called=A to=O cause=callForwardImmediate`)
	r.Want(`
		1 originated P | P=connected
		1 diverted A | P=connected A=null`)
}

// A request called 555, and the link died before the call's first event. Meanwhile its phone dialled 777 by hand.
func TestExpectedCallIsAnother(t *testing.T) {
	r := fsmtest.NewRig(t, "1000")
	r.Raise(state.LevelLateCopies)
	c := r.Client()
	id := c(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "555", Data: &fsmpb.CallData{Variables: variables("customer=gold")}})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "x", Device: "1000"}}}})
	r.Now += 30_000
	r.Claim("two")
	r.Seen()
	r.Snapshot("1000", r.Ordinal, "y:connected far=777 calling=1000 called=777 parties=1000:connected,777:connected")
	for c := range r.M.View().Calls() {
		if c.Called.GetId() == "777" && (c.Id == 1 || ridesOn(c.Data) != "") {
			t.Errorf("the call to 777 is call %d with%s, which the request to call 555 made", c.Id, ridesOn(c.Data))
		}
	}
}

// Who parks a call and takes it back hears both once, though the copies for the other party come first.
func TestDeviceComesBack_OthersToldFirst(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelLateCopies)
	r.Say(`
		A: Diverted x/B to=P cause=park
		A: Established x/B calling=A called=B cause=callPickup
		B: Diverted x/B to=P cause=park
		B: Established x/B calling=A called=B cause=callPickup`)
	r.Want(`
		1 diverted B | A=connected B=null
		1 established B | A=connected B=connected`)
}
