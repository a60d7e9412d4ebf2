package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

const twoCallsOfA = `A: Originated x/A calling=A called=B linkage=x
	B: Delivered x/B calling=A called=B linkage=x
	B: Established x/B linkage=x
	A: Held x/A linkage=x
	A: Originated y/A calling=A called=C linkage=y
	C: Delivered y/C calling=A called=C linkage=y
	C: Established y/C linkage=y`

// A conference of which nobody heard that it began: what were two calls is one, and its
// parties are found under both names.
func TestSnapshotJoinsCalls(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(2)
	r.Say(twoCallsOfA)
	r.Claim("two")
	r.Seen()
	r.Compared(r.Ordinal)
	records := r.Seen()
	if ch := records[1].GetCall(); ch.GetType() != fsmpb.EventType_CONFERENCED || !ch.Reconstructed || ch.Call != 1 || ch.SecondaryCall != 2 || ch.ResultCall != 1 {
		t.Errorf("told %v", records)
	}
	r.WantCalls("1 A=connected B=connected C=connected").WantVerified("A", true)
	if n := fsmtest.Data(r.M).Counters.Unsynced; n != 0 {
		t.Errorf("%d parties were not in line, want none: joining is no fault", n)
	}
	r.Snapshot("C", r.Ordinal, "y:connected far=A linkage=y")
	r.WantCalls("1 A=connected B=connected C=connected").WantVerified("C", true)
	r.Say(`B: ConnectionCleared x/B linkage=x
		A: ConnectionCleared y/A linkage=y`)
	r.WantCalls("1 C=connected")
	r.Compared(r.Ordinal) // what it says isn't done twice
	r.WantCalls("1 C=connected A=connected")
}

// The joining is of the snapshot's own making: it is no event inside the span, and what
// the snapshot says of the parties counts.
func TestSnapshotJoinsAndJudges(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(2)
	r.Say(twoCallsOfA)
	r.ComparedAs(fsmpb.ConnectionState_HOLD, r.Ordinal)
	r.WantCalls("1 A=hold B=connected C=connected").WantVerified("A", true)
}

// A linkage ID is a call's own as long as a live call has it.
func TestSnapshotTakesNoLinkageAway(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(2)
	r.Say(`A: Originated x/A calling=A called=B
		B: Delivered x/B calling=A called=B
		C: Delivered y/C calling=A called=C linkage=y`)
	r.Compared(r.Ordinal)
	for c := range fsmtest.Live(r.M).Calls() {
		if len(c.Joined) > 0 && fsmtest.Data(r.M).Calls.Len() > 1 {
			t.Errorf("call %d has taken %q", c.Id, c.Joined)
		}
	}
}

// Of a conference that began before anybody listened one or no call is known.
func TestSnapshotOfAnUnknownConference(t *testing.T) {
	for _, k := range []struct{ name, known, want string }{
		{"none", "", "1 A=connected C=connected B=connected"},
		{"the first call", `B: Delivered x/B calling=A called=B linkage=x`, "1 A=connected B=connected C=connected"},
		{"the second call", `C: Delivered y/C calling=A called=C linkage=y`, "1 A=connected C=connected B=connected"},
	} {
		t.Run(k.name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B", "C")
			r.Raise(2)
			if k.known != "" {
				r.Say(k.known)
			}
			r.Compared(r.Ordinal)
			r.Snapshot("C", r.Ordinal, "y:connected far=A linkage=y")
			r.Snapshot("B", r.Ordinal, "x:connected far=A linkage=x")
			r.WantCalls(k.want)
		})
	}
}

// An event inside the span counts for more than the snapshot: nothing is joined by it.
func TestSnapshotJoinsWithinItsSpan(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(2)
	r.Say(twoCallsOfA)
	began := r.Ordinal
	r.Say(`A: Retrieved x/A linkage=x`)
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch = 0 })
	r.Compared(began)
	r.WantVerified("A", false).WantCalls("1 A=connected B=connected; 2 A=connected C=connected")
	r.Compared(r.Ordinal)
	r.WantVerified("A", true).WantCalls("1 A=connected B=connected C=connected")
}

// A level that doesn't know linkage IDs of joined calls takes no notice.
func TestSnapshotJoinsNothingBelowItsLevel(t *testing.T) {
	fsmtest.SingleRun(t, "it is about the first level")
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Say(twoCallsOfA)
	r.Compared(r.Ordinal)
	if n := fsmtest.Data(r.M).Calls.Len(); n != 2 {
		t.Errorf("%d calls, want two", n)
	}
}
