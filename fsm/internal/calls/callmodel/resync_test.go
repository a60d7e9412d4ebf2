package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call that is over at the switch is stuck here.
func TestStuckCall(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Snapshot("A", r.Ordinal)
	r.Want(`1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected`)
	r.WantVerified("A", true).WantCalls("1 B=connected") // absence clears only that device's party
	r.Snapshot("B", r.Ordinal)
	r.Want(`1 unsynced B connected>null
		1 connectioncleared* B | B=null`)
	r.WantCalls("")
	// A late event of it changes nothing.
	r.Say(`A: Held x/A`)
	r.Want("").WantCalls("")
	if c := fsmtest.Data(r.M).Counters; c.StuckCleared != 2 || c.Unsynced != 2 {
		t.Errorf("counters %v", c)
	}
}

// What is found at a device that nobody listened to before was not missed; from then
// on it would be.
func TestFirstLook(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewRig(t, "A")
	fsmtest.Data(r.M).Level = state.LevelFirstSnapshot
	for i, calls := range [][]string{{"x:connected far=555"}, {"x:connected far=555", "y:alerting far=556"}} {
		r.Snapshot("A", r.Ordinal, calls...)
		if c := fsmtest.Data(r.M).Counters; c.FoundCalls != uint64(i+1) || c.Unsynced != uint64(i) {
			t.Errorf("snapshot %d: %d calls found, %d parties not synchronised: want %d, %d", i, c.FoundCalls, c.Unsynced, i+1, i)
		}
	}
}

func TestStuckCallCause(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Snapshot("A", r.Ordinal)
	ch := r.Seen()[1].GetCall()
	if ch.Cause != "switchingFunctionTerminated" || !ch.Reconstructed {
		t.Errorf("record %v", ch)
	}
}

// What had an event inside the span is neither created nor cleared.
func TestSpan(t *testing.T) {
	t.Run("not cleared", func(t *testing.T) {
		r := fsmtest.NewRig(t, "A")
		r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
		began := r.Ordinal
		r.Say(`A: Delivered x/A calling=555`)
		r.Seen()
		r.Snapshot("A", began)
		r.Want("").WantCalls("1 555=connected A=alerting").WantVerified("A", false)
		r.Snapshot("A", r.Ordinal, "x:alerting far=555")
		r.Want("").WantVerified("A", true)
	})
	t.Run("not created", func(t *testing.T) {
		r := fsmtest.NewRig(t, "A")
		r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
		r.Say(`A: Delivered x/A calling=555`)
		began := r.Ordinal
		r.Say(`A: ConnectionCleared x/A`)
		r.Seen()
		r.Snapshot("A", began, "x:alerting far=555")
		r.Want("").WantCalls("").WantVerified("A", false)
		r.Snapshot("A", r.Ordinal)
		r.Want("").WantVerified("A", true)
	})
	t.Run("not created in a call that goes on", func(t *testing.T) {
		r := fsmtest.Connected(t)
		r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
		began := r.Ordinal
		r.Say(`A: ConnectionCleared x/A`)
		r.Seen()
		r.Snapshot("A", began, "x:connected far=B")
		r.Want("").WantCalls("1 B=connected").WantVerified("A", false)
		r.Snapshot("B", began, "x:connected parties=A:connected,B:connected")
		r.Want("").WantCalls("1 B=connected").WantVerified("B", true)
	})
	t.Run("not changed", func(t *testing.T) {
		r := fsmtest.Connected(t)
		r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
		began := r.Ordinal
		r.Say(`A: Held x/A`)
		r.Seen()
		r.Snapshot("A", began, "x:connected far=B")
		r.Want("").WantCalls("1 A=hold B=connected").WantVerified("A", false)
		// What agrees is settled, however late its last event was.
		r.Snapshot("A", began, "x:hold far=B")
		r.Want("").WantVerified("A", true)
	})
	t.Run("after some tries", func(t *testing.T) {
		r := fsmtest.NewRig(t, "A")
		r.Change("A", afterGap)
		began := r.Ordinal
		r.Say(`A: Delivered x/A calling=555`)
		r.Seen()
		r.Snapshot("A", began).Snapshot("A", began)
		r.Want("")
		r.Snapshot("A", began)
		r.Want("status messagesLost A").WantVerified("A", true).WantCalls("1 555=connected A=alerting")
		if fsmtest.Data(r.M).Counters.LostReports != 1 {
			t.Errorf("counters %v", fsmtest.Data(r.M).Counters)
		}
	})
}

// afterGap makes a device wait for a snapshot because events may have been lost.
func afterGap(d *fsmpb.Device) { d.VerifiedEpoch, d.EventsLost = 0, fsmtest.AtHighest() }

// A snapshot may be nothing but a refusal.
func TestSnapshotError(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Change("A", afterGap)
	bad := func() {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
			Device: "A", Began: r.Ordinal, Error: "systemResourceAvailibility/resourceBusy"}}})
	}
	bad()
	r.Want("").WantVerified("A", false)
	bad()
	bad()
	r.Want("status messagesLost A")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "A", Began: r.Ordinal, Error: "operation/invalidDeviceID", UnknownDevice: true}}})
	want := `1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected`
	if fsmtest.AtHighest() {
		want += "\nstatus messagesLost A"
	}
	r.Want(want)
}

func TestFoundCall(t *testing.T) {
	for name, c := range map[string]struct{ call, want, calls string }{
		"alerting": {"x:alerting far=555", `1 unsynced A null>alerting
			1 delivered* A | 555=connected A=alerting`, "1 555=connected A=alerting"},
		"answered": {"x:connected far=555 calling=555 called=A", `1 unsynced A null>connected
			1 delivered* A | 555=connected A=alerting
			1 established* A | 555=connected A=connected`, "1 555=connected A=connected"},
		"initiated": {"x:initiated", `1 unsynced A null>initiated
			1 serviceinitiated* A | A=initiated`, "1 A=initiated"},
		"queued": {"x:queued far=555", `1 unsynced A null>queued
			1 queued* A | 555=connected A=queued`, "1 555=connected A=queued"},
		"failed": {"x:fail", `1 unsynced A null>fail
			1 failed* A | A=fail`, "1 A=fail"},
		"held": {"x:hold far=555 calling=555", `1 unsynced A null>hold
			1 delivered* A | 555=connected A=alerting
			1 established* A | 555=connected A=connected
			1 held* A | 555=connected A=hold`, "1 555=connected A=hold"},
		"originated": {"x:connected far=555 calling=A called=555", `1 unsynced A null>connected
			1 originated* A | A=connected`, "1 A=connected"},
		"in detail": {"x:hold calling=A called=B parties=B:connected,A:hold", `1 unsynced A null>hold
			1 originated* A | A=connected
			1 held* A | A=hold
			1 unsynced B null>connected
			1 delivered* B | A=hold B=alerting
			1 established* B | A=hold B=connected`, "1 A=hold B=connected"},
		"outside caller in detail": {"x:connected calling=555 parties=A:connected,555:connected", `1 unsynced A null>connected
			1 delivered* A | 555=connected A=alerting
			1 established* A | 555=connected A=connected`, "1 555=connected A=connected"},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Snapshot("A", r.Ordinal, c.call)
			r.Want(c.want).WantCalls(c.calls).WantVerified("A", true)
			if fsmtest.Data(r.M).Counters.FoundCalls != 1 {
				t.Errorf("counters %v", fsmtest.Data(r.M).Counters)
			}
			r.Snapshot("A", r.Ordinal, c.call) // again: nothing to do
			r.Want("")
		})
	}
}

// Events that the switch sent before its snapshot and that come after it are no
// news.
func TestEventsAfterSnapshot(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Snapshot("A", r.Ordinal, "x:connected far=555 calling=555 called=A")
	r.Seen()
	r.Say(`A: Delivered x/A calling=555 called=A
		A: Established x/A calling=555 called=A
		A: Held x/A`)
	r.Want(`1 held A | 555=connected A=hold`)
}

func TestStateRepaired(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Snapshot("A", r.Ordinal, "x:hold far=B")
	r.Want(`1 unsynced A connected>hold
		1 held* A | A=hold B=connected`)
	r.Snapshot("A", r.Ordinal, "x:connected far=B parties=A:connected,B:hold,555:connected")
	r.Want(`1 unsynced A hold>connected
		1 retrieved* A | A=connected B=connected
		1 unsynced B connected>hold
		1 held* B | A=connected B=hold
		1 unsynced 555 null>connected
		1 delivered* 555 | A=connected B=hold 555=alerting
		1 established* 555 | A=connected B=hold 555=connected`)
	r.Snapshot("A", r.Ordinal, "x:connected parties=A:connected,555:connected")
	r.Want(`1 unsynced B hold>null
		1 connectioncleared* B | A=connected B=null 555=connected`)
}

func TestLostAnswer(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Say(`A: Delivered x/A calling=555`)
	r.Seen()
	r.Snapshot("A", r.Ordinal, "x:connected far=555 data=blue")
	r.Want(`1 unsynced A alerting>connected
		1 established* A | 555=connected A=connected
		1 callinformation* A | 555=connected A=connected`)
	if c, _ := fsmtest.Live(r.M).Call(1); !c.Answered || string(c.Data.Correlator) != "blue" {
		t.Errorf("call %v", c)
	}
}

// The second link calls everything otherwise.
func TestRenamedByOtherLink(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Claim("two")
	r.Seen()
	r.Snapshot("A", 0, "p:connected far=B")
	r.Want(`1 renamed x>p`).WantVerified("A", true)
	if c, _ := fsmtest.Live(r.M).Call(1); c.Epoch == r.Epoch {
		t.Error("the call is verified before its other party is")
	}
	r.Snapshot("B", 0, "p:connected far=A")
	r.Want("")
	if c, _ := fsmtest.Live(r.M).Call(1); c.Epoch != r.Epoch {
		t.Error("the call is not verified")
	}
	r.Say(`A: Held p/A`)
	r.Want(`1 held A | A=hold B=connected`)
	// Back on the first link its old names are hints.
	r.Claim("one")
	r.Seen()
	r.Snapshot("A", 0, "x:hold parties=A:hold,B:connected")
	r.Want("")
	if c, _ := fsmtest.Live(r.M).Call(1); c.Epoch != r.Epoch {
		t.Error("the call is not verified by a snapshot of all its parties")
	}
}

const legacyIdentity = "package tracks has these scenarios for LevelCallIdentity"

// twoCalls is a queue with two calls at once.
func twoCalls(t *testing.T, first, second string) *fsmtest.Rig {
	t.Helper()
	r := fsmtest.NewRig(t, "Q", "A")
	r.Say(`Q: Queued x/Q calling=` + first + ` called=Q
		Q: Queued y/Q calling=` + second + ` called=Q`)
	r.Claim("two")
	r.Seen()
	return r
}

func TestTwoSimilarCalls(t *testing.T) {
	t.Run("far party", func(t *testing.T) {
		r := twoCalls(t, "555", "556")
		r.Snapshot("Q", 0, "q:queued far=556", "p:queued far=555")
		r.Want("2 renamed y>q\n1 renamed x>p").WantVerified("Q", true)
	})
	t.Run("linkage", func(t *testing.T) {
		r := fsmtest.NewRig(t, "Q")
		r.Say(`Q: Queued x/Q linkage=L1
			Q: Queued y/Q linkage=L2`)
		r.Claim("two")
		r.Seen()
		r.Snapshot("Q", 0, "p:queued linkage=L2", "q:queued linkage=L1")
		r.Want("2 renamed y>p\n1 renamed x>q").WantVerified("Q", true)
	})
	t.Run("state", func(t *testing.T) {
		r := fsmtest.NewRig(t, "A")
		r.Say(`A: Delivered x/A calling=555
			A: Established x/A
			A: Held x/A
			A: Delivered y/A calling=555
			A: Established y/A`)
		r.Claim("two")
		r.Seen()
		r.Snapshot("A", 0, "p:connected far=555", "q:hold far=555")
		r.Want("2 renamed y>p\n1 renamed x>q").WantVerified("A", true)
	})
	t.Run("ambiguous", func(t *testing.T) {
		fsmtest.SingleRun(t, legacyIdentity)
		r := twoCalls(t, "?", "?")
		r.Change("Q", afterGap)
		r.Snapshot("Q", 0, "p:queued", "q:queued")
		r.Want("").WantVerified("Q", false).WantCalls("1 Q=queued; 2 Q=queued")
		if fsmtest.Data(r.M).Counters.Ambiguous == 0 {
			t.Error("nothing counted")
		}
		r.Snapshot("Q", r.Ordinal, "p:queued", "q:queued")
		r.Snapshot("Q", r.Ordinal, "p:queued", "q:queued")
		r.Want("status messagesLost Q").WantVerified("Q", true).WantCalls("1 Q=queued; 2 Q=queued")
		if c, _ := fsmtest.Live(r.M).Call(1); c.Epoch == r.Epoch {
			t.Error("an ambiguous call was verified")
		}
		// One left the queue: still either may be the other. When both left, they end.
		r.Snapshot("Q", r.Ordinal, "q:queued")
		r.WantCalls("1 Q=queued; 2 Q=queued")
		r.Change("Q", afterGap)
		r.Snapshot("Q", r.Ordinal)
		r.WantCalls("")
	})
	t.Run("what settles them comes later", func(t *testing.T) {
		fsmtest.SingleRun(t, legacyIdentity)
		r := twoCalls(t, "?", "?")
		r.Snapshot("Q", 0, "p:queued", "q:queued")
		r.Snapshot("Q", r.Ordinal, "p:queued data=blue far=?", "q:queued far=?")
		r.Want("").WantVerified("Q", false)
	})
	t.Run("one ended", func(t *testing.T) {
		fsmtest.SingleRun(t, legacyIdentity)
		r := twoCalls(t, "555", "556")
		r.Snapshot("Q", 0, "p:queued far=556")
		r.Want(`1 unsynced Q queued>null
			1 connectioncleared* Q | 555=connected Q=null
			2 renamed y>p`).WantVerified("Q", true)
		// It may have gone on to A. It didn't.
		r.Snapshot("A", 0)
		r.Want(`1 connectioncleared* 555 | 555=null`)
	})
	t.Run("one new", func(t *testing.T) {
		r := twoCalls(t, "555", "556")
		r.Snapshot("Q", 0, "p:queued far=556", "q:queued far=555", "o:queued far=557")
		r.Want(`2 renamed y>p
			1 renamed x>q
			3 unsynced Q null>queued
			3 queued* Q | 557=connected Q=queued`)
	})
}

// After a reconnect a name may be another call's.
func TestNameOfOldEpoch(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := fsmtest.NewRig(t, "A", "B")
	r.Say(`A: Delivered x/A calling=555
		A: Established x/A
		A: Held x/A
		A: Delivered y/A calling=556
		A: Established y/A`)
	r.Claim("one")
	r.Seen()
	// Events come first: with two calls the old name alone says nothing.
	r.Say(`A: Retrieved y/A`)
	r.Want("").WantVerified("A", false)
	r.Snapshot("A", r.Ordinal, "y:connected far=555", "x:hold far=556")
	r.Want(`1 renamed x>y
		1 unsynced A hold>connected
		1 retrieved* A | 555=connected A=connected
		2 renamed >x
		2 unsynced A connected>hold
		2 held* A | 556=connected A=hold`)
	r.WantVerified("A", true)
	r.Say(`A: ConnectionCleared x/A`)
	r.Want(`2 connectioncleared A | 556=connected A=null
		2 connectioncleared* 556 | 556=null`)
}

// With one call the device bears out its old name.
func TestOldNameBorneOut(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := fsmtest.Connected(t)
	r.Claim("one")
	r.Seen()
	r.Say(`A: Held x/A
		B: Held x/A`)
	r.Want(`1 held A | A=hold B=connected`)
}

// An event that couldn't be applied makes an older snapshot worthless.
func TestDeferredInSpan(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := fsmtest.Connected(t)
	r.Claim("two")
	r.Seen()
	r.Say(`A: ConnectionCleared p/A`) // p is not known yet
	r.Want("")
	r.Snapshot("A", 0, "p:connected far=B")
	r.Want("").WantVerified("A", false)
	r.Snapshot("A", r.Ordinal)
	r.Want(`1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected`).WantVerified("A", true)
}

// Before the snapshots have come, a call that goes on to its next device under
// an unknown name is the old one.
func TestAdopted(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := fsmtest.NewRig(t, "Q", "A")
	r.Say(`Q: Queued x/Q calling=555 called=Q`)
	r.Claim("two")
	r.Seen()
	r.Say(`A: Delivered p/A calling=555 called=Q last=Q`)
	r.Want(`1 renamed x>p
		1 delivered A | 555=connected Q=queued A=alerting`)
	r.Snapshot("Q", r.Ordinal)
	r.Want(`1 unsynced Q queued>null
		1 connectioncleared* Q | 555=connected Q=null A=alerting`)
	// A call that can't be the old one begins at once.
	r.Say(`A: Delivered o/A calling=556 called=A`)
	r.Want(`2 delivered A | 556=connected A=alerting`)
}

func TestNotAdoptedIfAmbiguous(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := twoCalls(t, "?", "?")
	r.Say(`A: Delivered p/A called=Q last=Q`)
	r.Want("").WantVerified("A", false)
	r.Snapshot("A", r.Ordinal, "p:alerting")
	r.Want(`3 unsynced A null>alerting
		3 delivered* A | A=alerting`)
}

// Repeated after a takeover, a beginning is no new call.
func TestRepeatedBeginning(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := fsmtest.NewRig(t, "A")
	r.Say(`A: Delivered x/A calling=555`)
	r.Claim("two")
	r.Seen()
	r.Say(`A: Delivered p/A calling=555
		A: Established p/A`)
	r.Want(`1 renamed x>p
		1 established A | 555=connected A=connected`)
}

// The name is another call's by now, says the linkage ID.
func TestNameReusedSaysSnapshot(t *testing.T) {
	r := fsmtest.Connected(t, "C")
	r.Say(`A: CallInformation x/A linkage=L1`)
	r.Seen()
	r.Snapshot("C", r.Ordinal, "x:alerting far=555 linkage=L2")
	r.Want(`2 unsynced C null>alerting
		2 delivered* C | 555=connected C=alerting`)
	r.WantCalls("1 A=connected B=connected; 2 555=connected C=alerting")
}

// A party whose Delivered was lost is added to its call.
func TestPartyAdded(t *testing.T) {
	r := fsmtest.Connected(t, "C")
	r.Snapshot("C", r.Ordinal, "x:alerting far=A")
	r.Want(`1 unsynced C null>alerting
		1 delivered* C | A=connected B=connected C=alerting`)
}

// A call that ended here and lives on there is another call, linked to the old.
func TestFoundAgain(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Say(`A: CallInformation x/A linkage=L`)
	r.Snapshot("A", r.Ordinal).Snapshot("B", r.Ordinal)
	r.Seen()
	r.Snapshot("A", r.Ordinal, "x:connected far=B")
	if c, _ := fsmtest.Live(r.M).Call(2); c.GetLinkedTo() != 1 {
		t.Errorf("call %v", c)
	}
	r.Claim("two")
	r.Snapshot("A", 0).Snapshot("B", r.Ordinal)
	r.Snapshot("B", r.Ordinal, "p:connected far=A linkage=L")
	if c, _ := fsmtest.Live(r.M).Call(3); c.GetLinkedTo() != 1 {
		t.Errorf("call %v", c)
	}
}

func TestRetiredNameInSnapshot(t *testing.T) {
	r := consulting(t, true)
	began := r.Ordinal
	r.Say(`A: Transferred x/A second=y/A other=C list=x/B<x/B,x/C<y/C`)
	r.Seen()
	r.Change("C", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
	// From before the transfer: worth nothing.
	r.Snapshot("C", began, "y:connected far=A")
	r.Want("").WantVerified("C", false)
	// From after it, under the retired name: the same call.
	r.Snapshot("C", r.Ordinal, "y:connected far=B")
	r.Want("1 renamed x>y").WantVerified("C", true)
}

func TestAgentsSnapshot(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Agent("agentloggedon", "7", "g1").Agent("agentready", "7", "g1").Agent("agentready", "7", "g1")
	r.Want(`agent agentloggedon 7@g1 A
		agent agentreadyevent 7@g1 A`)
	snap := func(began uint64, agents ...*fsmpb.Agent) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
			Device: "A", Began: began, CallsKnown: true, AgentsKnown: agents != nil, Agents: agents,
			DndKnown: true, Dnd: true, ForwardingKnown: true, Forwarding: []*fsmpb.Forward{{Type: "forwardBusy", On: true, Destination: "9"}, {Type: "forwardDND"}},
		}}})
	}
	// Unknown is not logged off.
	snap(r.Ordinal)
	r.Want(`feature donotdisturb A true*
		feature forwarding A true forwardBusy>9*`)
	// The switch wins.
	snap(r.Ordinal, &fsmpb.Agent{AgentId: "7", Group: "g1", LoggedOn: true, State: fsmpb.AgentState_AGENT_BUSY},
		&fsmpb.Agent{AgentId: "7", Group: "g2", LoggedOn: true, State: fsmpb.AgentState_AGENT_NOT_READY})
	r.Want(`agent agentbusyevent 7@g1 A*
		agent agentloggedon 7@g2 A*
		agent agentnotreadyevent 7@g2 A*`)
	// But not over what it said since.
	began := r.Ordinal
	r.Agent("agentready", "7", "g1")
	r.Seen()
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
	snap(began, &fsmpb.Agent{AgentId: "7", Group: "g1", LoggedOn: true, State: fsmpb.AgentState_AGENT_BUSY})
	r.Want("").WantVerified("A", false)
	snap(r.Ordinal, &fsmpb.Agent{AgentId: "7", Group: "g1", LoggedOn: true, State: fsmpb.AgentState_AGENT_READY}, &fsmpb.Agent{AgentId: "7", Group: "g2"})
	r.Want(`agent agentloggedoff 7@g2 A*`)
	if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); len(d.Agents) != 1 || d.Agents[0].State != fsmpb.AgentState_AGENT_READY {
		t.Errorf("agents %v", d.Agents)
	}
}

// A snapshot that finds an outside party connected may mean that only the network is
// reached: its ringing comes after that, and is news.
func TestSnapshotBeforeTheFarEndRings(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Snapshot("A", r.Ordinal, "x:connected far=+1 calling=A called=+1 parties=A:connected,+1:connected")
	r.Seen()
	r.Say(`A: Delivered x/+1 calling=A called=+1`)
	r.Want(`1 delivered +1 | A=connected +1=alerting`)
	r.Say(`A: Established x/+1 calling=A called=+1`)
	r.Want(`1 established +1 | A=connected +1=connected`)
}

// Agents' and features' states may come behind what was known of the calls: they say
// nothing of these. If they are from before an event, the switch is asked again.
func TestStatesAlone(t *testing.T) {
	r := fsmtest.Connected(t)
	fsmtest.Data(r.M).Level = state.LevelFirstSnapshot
	r.Snapshot("A", r.Ordinal, "x:connected far=B")
	r.Seen()
	states := func(began uint64, on bool) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Began: began, DndKnown: true, Dnd: on}}})
	}
	began := r.Ordinal
	states(began, true)
	r.WantVerified("A", true).WantCalls("1 A=connected B=connected")
	if d, _ := r.M.View().Device("pbx", "A"); !d.Dnd || d.Tries != 0 {
		t.Errorf("the device: %v", d)
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, Via: "A", Device: "A"}}})
	states(began, true)
	r.WantVerified("A", false)
	if d, _ := r.M.View().Device("pbx", "A"); d.Dnd {
		t.Error("what an event said is overruled")
	}
}

// What a snapshot let us assume isn't told again when its event comes late. But hold and
// retrieve take turns: held again soon after is news.
func TestHeldAgainSoonAfterSnapshots(t *testing.T) {
	r := fsmtest.Connected(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Snapshot("A", r.Ordinal, "x:hold")
	r.Seen()
	r.Say(`A: Held x/A`)
	r.Want("")
	r.Snapshot("A", r.Ordinal, "x:connected")
	r.Snapshot("A", r.Ordinal, "x:hold")
	r.Snapshot("A", r.Ordinal, "x:connected")
	r.Seen()
	r.Say(`A: Held x/A`)
	r.Want("1 held A | A=hold B=connected").WantCalls("1 A=hold B=connected")
	r.Say(`A: Retrieved x/A`)
	r.Want("1 retrieved A | A=connected B=connected")
}

// The first events of a call that is known by its linkage ID come again after a takeover.
func TestBeginningToldLate(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Say(`A: ServiceInitiated x/A linkage=L`)
	r.Say(`A: Originated x/A calling=A called=B linkage=L`)
	r.Say(`B: Established x/B calling=A called=B linkage=L`)
	r.Seen()
	r.Now += 60_000
	r.Say(`A: ServiceInitiated x/A linkage=L`)
	r.WantCalls("1 A=connected B=connected")
}
