package callmodel_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// What switches do that the standard allows, and some that it doesn't.

// A switch may go on naming a device that transferred the call as its caller. After a
// takeover the call is the same all the same, whoever transferred and whichever name
// it kept.
func TestTransferredCall_CallerWhoLeft(t *testing.T) {
	for _, name := range []string{"x", "y", "z"} {
		for _, caller := range []string{"A", "B"} {
			t.Run(name+" called by "+caller, func(t *testing.T) {
				r := consulting(t, true)
				r.Raise(state.LevelTransferrerAsCaller)
				e := fmt.Sprintf("Transferred x/A second=y/A other=C list=%s/B<x/B,%[1]s/C<y/C", name)
				r.Say("B: " + e + "\nA: " + e + "\nC: " + e)
				was := r.Calls()
				r.Claim("one")
				r.Seen()
				call := fmt.Sprintf("%s:connected calling=%s called=C parties=B:connected,C:connected", name, caller)
				r.Snapshot("B", r.Ordinal, call+" far=C")
				r.Snapshot("C", r.Ordinal, call+" far=B")
				r.Want("").WantCalls(was).WantVerified("B", true).WantVerified("C", true)
			})
		}
	}
}

// The same for an event that comes before the snapshots.
func TestTransferredCall_AnsweredAfterTakeover(t *testing.T) {
	r := consulting(t, false)
	r.Raise(state.LevelTransferrerAsCaller)
	e := "Transferred x/A second=y/A other=C list=y/B<x/B,y/C<y/C"
	r.Say("B: " + e + "\nA: " + e + "\nC: " + e)
	r.Claim("one")
	r.Seen()
	r.Say("C: Established y/C calling=A called=C")
	r.Want("2 established C | B=connected C=connected")
}

// A caller who is on the call tells its direction: the same two devices may talk again,
// the other way round.
func TestOtherDirection(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.Connected(t)
	r.Raise(state.LevelTransferrerAsCaller)
	r.Claim("two")
	r.Seen()
	r.Snapshot("A", r.Ordinal, "p:connected far=B calling=B called=A parties=A:connected,B:connected")
	r.Want(`1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected
		2 originated* B | B=connected
		2 delivered* A | B=connected A=alerting
		2 established* A | B=connected A=connected`)
}

// Some switches name the caller's connection in the events of the device that alerts or
// answers.
func TestCallersConnection(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelCallerAsSubject)
	for _, line := range []string{
		"A: Originated x/A calling=A called=B", "A: Delivered x/A calling=A called=B", "B: Delivered x/A calling=A called=B",
		"B: Established x/A calling=A called=B", "A: Established x/A calling=A called=B", "A: Held x/A", "B: Held x/A", "B: Held x/B",
	} {
		e := r.Parse(line)
		if e.Type == fsmpb.EventType_DELIVERED || e.Type == fsmpb.EventType_ESTABLISHED {
			e.Device = state.DeviceParty("B")
		}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
	r.Want(`1 originated A | A=connected
		1 delivered B | A=connected B=alerting
		1 established B | A=connected B=connected
		1 held A | A=hold B=connected
		1 held B | A=hold B=hold`)
}

// Apply leaves a fact as it is: others on the node read it, too.
func TestFactStays(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelCallerAsSubject)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "A", Aliases: []string{"+49A"}}, {Id: "B", Aliases: []string{"+49B"}}}}}})
	answer := r.Parse("B: Established x/A calling=A called=B")
	answer.Device = state.DeviceParty("B")
	for i, f := range []*fsmpb.Fact{
		{Body: &fsmpb.Fact_Call{Call: r.Parse("+49B: Delivered x/+49B calling=+49A called=+49B last=+49A")}},
		{Body: &fsmpb.Fact_Call{Call: answer}},
		{Body: &fsmpb.Fact_Private{Private: &fsmpb.PrivateEvent{Via: "+49A", Private: []byte("x")}}},
	} {
		f.Link, f.Epoch, f.Ordinal = r.Link, r.Epoch, uint64(i+1)
		before := proto.CloneOf(f)
		r.Index++
		entry := &fsmpb.Entry{TimeMs: r.Now, Level: 1, Commands: []*fsmpb.Command{{Kind: &fsmpb.Command_Fact{Fact: f}}}}
		if _, err := r.M.ApplyEntry(r.Index, 1, entry); err != nil {
			t.Fatal(err)
		}
		if !proto.Equal(before, f) {
			t.Errorf("fact %d was\n%v and is\n%v", i+1, before, f)
		}
	}
	r.WantCalls("1 A=connected B=connected")
}

// A hot standby's monitors stood before the claim, and it has learnt what the calls are
// named: an event of one of two calls at a device is that call's at once.
func TestNamesStandWithTheMonitor(t *testing.T) {
	for _, known := range [][]*fsmpb.KnownCall{nil, {{Call: 1, Name: "x"}, {Call: 2, Name: "y"}, {Call: 9, Name: "z"}}} {
		r := consulting(t, true)
		r.Raise(state.LevelStandbyCallIDs)
		r.Claim("one")
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A", Up: true, Stood: true, Calls: known}}})
		r.Seen()
		r.Say("A: Held y/A\nA: Retrieved x/A")
		want := "" // the switch may have begun anew: snapshots tell
		if known != nil {
			want = "2 held A | A=hold C=connected\n1 retrieved A | B=connected A=connected"
		}
		r.Want(want)
	}
}

// A call on hold that a link has no name for yet is first named there when it is taken
// back, and a spare that heard it must not have it lost. Of two calls it may be either.
func TestRetrievedUnderANewName(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelHoldIdentifiesCall)
	r.Say("A: Held x/A")
	r.Claim("two")
	r.Seen()
	r.Say("A: Retrieved q/A")
	r.Want("1 renamed x>q\n1 retrieved A | A=connected B=connected")
	r.Say("A: Held q/A\nA: Originated z/A calling=A called=C\nA: Held z/A")
	r.Claim("one")
	r.Seen()
	r.Say("A: Retrieved p/A")
	r.Want("").WantVerified("A", false)
}

// A device that forwards each call at once never rings; the caller and it hear of it all
// the same, once.
func TestForwardedAtOnce(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelImmediateForwarding)
	r.Say(`A: Originated x/A calling=A called=B
		A: Diverted x/B to=C
		B: Diverted x/B to=C
		A: Delivered x/C calling=A called=B last=B
		C: Delivered x/C calling=A called=B last=B`)
	r.Want(`1 originated A | A=connected
		1 diverted B | A=connected B=null
		1 delivered C | A=connected C=alerting`).WantCalls("1 A=connected C=alerting")
}

// A switch may tell of a busy device to the caller alone, and never that its connection is
// over.
func TestBusyDeviceIsFreeAgain(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelFailedCallExpiry)
	r.Say(`A: Originated x/A calling=A called=B
		A: Failed x/B calling=A called=B
		A: ConnectionCleared x/A`)
	r.WantCalls("1 B=fail").Pass(callmodel.FailedMS).WantCalls("")
}

// Who hears a tone after a talk has not hung up.
func TestOffHookAfterTheTalk(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelFailedCallExpiry)
	r.Say(`B: Failed x/B
		A: ConnectionCleared x/A
		B: ConnectionCleared x/A`)
	r.Pass(callmodel.FailedMS).WantCalls("1 B=fail")
}

// A caller who waits hears each time that the queue moves.
func TestQueueMoves(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "Q")
	r.Raise(state.LevelQueuePosition)
	r.Say(`A: Originated x/A calling=A called=Q
		Q: Queued x/Q calling=A called=Q
		A: Queued x/Q calling=A called=Q`).Seen()
	for range 2 {
		for _, via := range []string{"Q", "A"} {
			e := r.Parse(via + ": Queued x/Q calling=A called=Q")
			e.Cause = "remainsInQueue"
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
		}
	}
	r.Want("1 queued Q | A=connected Q=queued\n1 queued Q | A=connected Q=queued")
}

// transferredIntoQueue: 555 called A, who consulted queue Q and transferred while the call
// waited there. Then came a takeover on a link.
func transferredIntoQueue(t *testing.T, link string) *fsmtest.Rig {
	r := fsmtest.NewRig(t, "A", "Q", "C", "D")
	r.Raise(state.LevelTransferrerAsCaller)
	r.Say(`A: Delivered x/A calling=555 called=A
		A: Established x/A calling=555 called=A
		A: Held x/A
		A: Originated y/A calling=A called=Q
		Q: Queued y/Q calling=A called=Q
		A: Queued y/Q calling=A called=Q`)
	e := "Transferred x/A second=y/A other=Q list=y/555<x/555,y/Q<y/Q"
	r.Say("A: " + e + "\nQ: " + e)
	r.Now += 60_000
	r.Claim(link)
	r.Seen()
	return r
}

// C gets the call after the takeover. The switch names who transferred (A) or 555 as caller.
func TestTransferredCallGoesOnWhereNobodyListened(t *testing.T) {
	for _, caller := range []string{"555", "A"} {
		for how, x := range map[string]struct {
			link, name string
			told       bool // by events, before the snapshots
		}{"event": {"two", "p", true}, "snapshot": {"two", "p", false}, "event, same link": {"one", "y", true}} {
			t.Run(caller+" "+how, func(t *testing.T) {
				r := transferredIntoQueue(t, x.link)
				if x.told {
					e := "Delivered " + x.name + "/C calling=" + caller + " called=Q last=Q"
					r.Say("C: " + e + "\nQ: " + e)
				}
				r.Snapshot("Q", r.Ordinal)
				r.Snapshot("C", r.Ordinal, x.name+":alerting far=555 calling="+caller+" called=Q parties=555:connected,C:alerting")
				r.Snapshot("A", r.Ordinal)
				r.Snapshot("D", r.Ordinal)
				r.WantCalls("2 555=connected C=alerting")
			})
		}
	}
}

// Who transferred a call into a queue calls that queue, too, and an agent is alerted: the
// call that waits there is not this one.
func TestCallOfWhoTransferredAnother(t *testing.T) {
	r := transferredIntoQueue(t, "two")
	r.Say(`C: Delivered p/C calling=A called=Q last=Q
		A: Originated p/A calling=A called=Q
		A: Delivered p/C calling=A called=Q last=Q`)
	for range 2 {
		r.Snapshot("Q", r.Ordinal, "o:queued far=555 calling=A called=Q parties=555:connected,Q:queued")
		r.Snapshot("C", r.Ordinal, "p:alerting far=A calling=A called=Q parties=A:connected,C:alerting")
		r.Snapshot("A", r.Ordinal, "p:connected far=C calling=A called=Q parties=A:connected,C:alerting")
	}
	r.WantCalls("2 555=connected Q=queued; 3 A=connected C=alerting")
}

// A switch may use a call's name again at once, though its clients just heard of the old one.
func TestNameUsedAgainAtOnce(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(fsm.LevelMembers)
	call := "A: Delivered x/A calling=%[1]s called=A cause=newCall\nA: Established x/A calling=%[1]s called=A\nA: ConnectionCleared x/%[1]s\nA: ConnectionCleared x/A"
	r.Say(fmt.Sprintf(call, "555"))
	r.Seen()
	r.Say("B: Delivered x/A calling=555 called=A cause=newCall") // late
	r.Want("")
	r.Pass(1000)
	r.Say(fmt.Sprintf(call, "666"))
	r.Want(`2 delivered A | 666=connected A=alerting
		2 established A | 666=connected A=connected
		2 connectioncleared 666 | 666=null A=connected
		2 connectioncleared A | A=null`)
}

// The callee's monitor may be faster than the caller's: who called hears whom he dialled all
// the same.
func TestCalleeToldFirst_DialledNumber(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(fsm.LevelMembers)
	r.Say("A: ServiceInitiated x/A\nB: Delivered x/B calling=A called=B\nA: Originated x/A calling=A called=B")
	for _, rec := range r.Seen() {
		if c := rec.GetCall(); c.GetType() == fsmpb.EventType_ORIGINATED && c.Called.GetId() != "B" {
			t.Errorf("originated: %v", c)
		}
	}
}
