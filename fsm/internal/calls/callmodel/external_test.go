package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Parties outside, as switches name them: the caller's number stands in the event, its
// connection is named by the trunk.

// withOutsider is B on a call from outside, who consults C. Neither call's event has
// named the caller's connection yet.
func withOutsider(t *testing.T) *fsmtest.Rig {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelExternalParties)
	r.Say(`B: Delivered x/B calling=+49 called=B
		B: Established x/B calling=+49 called=B
		B: Held x/B
		B: Originated y/B calling=B called=C
		B: Delivered y/C calling=B called=C
		C: Delivered y/C calling=B called=C
		B: Established y/C calling=B called=C
		C: Established y/C calling=B called=C`)
	r.Seen()
	return r
}

// The party that a transfer or a conference names by its trunk is the caller, and stays
// so when the call is compared with the switch.
func TestOutsideParty_Joined(t *testing.T) {
	for _, c := range []struct{ name, event, told, calls, parties string }{
		{"transfer", "Transferred x/B second=y/B other=C list=y/T1<x/T1,y/C<y/C", "transferred", "2 +49=connected C=connected", "+49:connected,C:connected"},
		{"names that stay are left out", "Transferred x/B second=y/B other=C list=x/T1,x/C<y/C", "transferred", "1 +49=connected C=connected", "+49:connected,C:connected"},
		{"conference", "Conferenced x/B second=y/B other=C list=x/T1<x/T1,x/B<x/B,x/C<y/C", "conferenced", "1 +49=connected B=connected C=connected", "+49:connected,B:connected,C:connected"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := withOutsider(t)
			r.Say("B: " + c.event + "\nC: " + c.event)
			r.WantCalls(c.calls)
			r.Seen()
			r.Claim("one")
			r.Seen()
			name := "x"
			if c.calls[0] == '2' {
				name = "y"
			}
			for _, device := range []string{"C", "B"} {
				if device == "C" || c.told == "conferenced" {
					r.Snapshot(device, r.Ordinal, name+":connected calling=+49 called=C parties="+c.parties)
				}
			}
			r.Want("").WantCalls(c.calls)
			if c.told == "conferenced" { // and one that joins later changes nothing of it
				r.Say("C: Conferenced x/C other=D list=x/T1,x/B,x/C,x/D")
				if c.calls += " D=connected"; r.Calls() != c.calls {
					t.Errorf("calls %s, want %s", r.Calls(), c.calls)
				}
			}
			r.Say("C: ConnectionCleared " + name + "/T1") // by the name that it was told of
			if now := r.Calls(); now == c.calls {
				t.Errorf("calls %s: the caller hung up", now)
			}
		})
	}
}

// So does the end of a connection that the switch never named before.
func TestOutsideParty_HangsUp(t *testing.T) {
	r := withOutsider(t)
	r.Say("B: ConnectionCleared x/T1")
	r.Want("1 connectioncleared +49 | +49=null B=hold").WantCalls("1 B=hold; 2 B=connected C=connected")
}

// One that isn't there says nothing of one that was named otherwise.
func TestOutsideParty_Named(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelExternalParties)
	r.Say(`A: Originated x/A calling=A called=+49
		A: Delivered x/+49 calling=A called=+49
		A: Established x/+49 calling=A called=+49
		A: ConnectionCleared x/+50`)
	r.WantCalls("1 A=connected +49=connected")
}

// A snapshot may know it by that name alone; or it tells both, and the name is good for
// what follows.
func TestOutsideParty_Snapshot(t *testing.T) {
	for _, parties := range []string{"T1:connected,B:hold", "+49/T1:connected,B:hold"} {
		r := withOutsider(t)
		r.Claim("one")
		r.Seen()
		r.Snapshot("B", r.Ordinal, "x:hold far=+49 calling=+49 called=B parties="+parties, "y:connected far=C calling=B called=C parties=B:connected,C:connected")
		r.Want("").WantCalls("1 +49=connected B=hold; 2 B=connected C=connected")
		if c, _ := fsmtest.Live(r.M).Call(1); state.ConnOf(c, "+49").SwitchDevice != "T1" {
			t.Errorf("parties %s: %v", parties, c.Connections)
		}
	}
}

// During the gap, A conferenced +442 and the caller left.
func TestAnotherPublicNumberAfterAGapIsAnotherParty(t *testing.T) {
	for name, want := range map[string]string{"+442": "1 A=connected +442=connected", "T1": "1 +441=connected A=connected"} {
		r := fsmtest.NewRig(t, "A")
		r.Raise(state.LevelPublicNumbers)
		r.Say("A: Delivered x/A calling=+441 called=A linkage=L").Say("A: Established x/A calling=+441 called=A linkage=L")
		r.Claim("one")
		r.Snapshot("A", r.Ordinal, "x:connected calling=+441 called=A linkage=L parties=A:connected,"+name+":connected")
		r.WantCalls(want)
	}
}

// A caller who isn't identified is in the call all the same: nobody hears that he rings or
// answers when a snapshot names his connection, and all hear that he hangs up.
func TestHiddenCaller(t *testing.T) {
	for _, taken := range []bool{false, true} {
		for _, st := range []string{"alerting", "queued", "connected"} {
			r := fsmtest.NewRig(t, "A")
			r.Raise(state.LevelExternalParties)
			r.Say("A: Delivered x/A calling=? called=A")
			switch st {
			case "queued":
				r.Say("A: Queued x/A calling=? called=A")
			case "connected":
				r.Say("A: Established x/A calling=? called=A")
			}
			if r.Seen(); taken {
				r.Claim("one")
				r.Seen()
				r.Snapshot("A", r.Ordinal, "x:"+st+" far=? calling=? called=A parties=T1:connected,A:"+st)
				r.Want("").WantVerified("A", true)
			}
			r.Say("A: ConnectionCleared x/T1\nA: ConnectionCleared x/A")
			r.Want("1 connectioncleared T1 | A=" + st + " T1=null\n1 connectioncleared A | A=null").WantCalls("")
		}
	}
}

// One who joins later is told: a caller is there from the beginning.
func TestHiddenCaller_Conference(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelExternalParties)
	r.Say("A: Delivered x/A calling=? called=A\nA: Established x/A calling=? called=A")
	r.Claim("one")
	r.Seen()
	r.Snapshot("A", r.Ordinal, "x:connected calling=? called=A parties=T2:alerting,T1:connected,A:connected")
	r.Want("1 delivered* T2 | A=connected T2=alerting").WantCalls("1 A=connected T2=alerting T1=connected")
}

// The first request about a party outside has the call compared: the switch may know its
// connection by a name that no event told.
func TestOutsideParty_Request(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelExternalParties)
	r.Say("A: Delivered x/A calling=+49 called=A\nA: Established x/A calling=+49 called=A")
	ask := func() {
		tx := r.Txn()
		res := tx.Intents.Request(state.Requester{Session: &fsmpb.Session{Id: 1, Switch: "pbx"}}, &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: 1, Device: "+49"}})
		if tx.Store.End(); res.ID == 0 {
			t.Fatalf("%+v", res)
		}
	}
	ask()
	r.WantVerified("A", false)
	r.Snapshot("A", r.Ordinal, "x:connected far=+49 calling=+49 called=A parties=+49/T1:connected,A:connected")
	r.WantVerified("A", true)
	if c, _ := fsmtest.Live(r.M).Call(1); state.ConnOf(c, "+49").SwitchDevice != "T1" {
		t.Errorf("%v", c.Connections)
	}
	ask() // it is known now
	r.WantVerified("A", true)
}

// A caller who wasn't identified is known by the name of the trunk's connection. Once in a
// conference, a snapshot may give the number beside it: that is the same party.
func TestOutsideParty_IdentifiedLater(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelExternalParties)
	r.Say(`B: Delivered x/B calling=? called=B
		B: Established x/B calling=? called=B
		B: Held x/B
		B: Originated y/B calling=B called=C
		B: Delivered y/C calling=B called=C
		B: Established y/C calling=B called=C
		B: Conferenced x/B second=y/B other=C list=x/T1<x/T1,x/B<x/B,x/C<y/C`)
	was := r.Calls()
	r.Claim("one")
	r.Seen()
	r.Snapshot("B", r.Ordinal, "x:connected calling=B called=C parties=+49/T1:connected,B:connected,C:connected")
	r.Want("").WantCalls(was)
}
