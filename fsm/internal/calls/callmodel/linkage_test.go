package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// Where a call's name is its linkage ID, another link names it the same.
func TestLinkageAcrossLinks(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(2)
	r.Say(`A: Originated x/A calling=A called=B linkage=x
		B: Delivered x/B calling=A called=B linkage=x`)
	r.Claim("two")
	r.Seen()
	r.Say(`B: Established x/B linkage=x`)
	r.Want(`1 renamed x>x
		1 established B | A=connected B=connected`)
}

// The switch may give a call another name. Who was told first doesn't matter.
func TestRenamedCall(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(2)
	r.Say(`B: Delivered x/B calling=A called=B linkage=x`)
	r.Seen()
	renamed := func(via, line string) {
		e := r.Parse(via + ": " + line)
		e.RenamedFrom = "x"
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
	renamed("B", `Established y/B linkage=y`)
	renamed("A", `Established y/B linkage=y`) // a copy
	r.Say(`B: Held x/B linkage=x`)            // somebody who still knows the old one
	r.WantCalls("1 A=connected B=hold")
	c, _ := fsmtest.Live(r.M).Call(1)
	if c.Linkage != "y" || len(c.Joined) != 1 || c.Joined[0] != "x" {
		t.Errorf("linkage %q and %q", c.Linkage, c.Joined)
	}
}

// The parties of a conference go on being told under the names that their calls
// had, long after these are retired, and are found so by a snapshot.
func TestJoinedCallsKeepTheirNames(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(2)
	r.Say(`A: Originated x/A calling=A called=B linkage=x
		B: Delivered x/B calling=A called=B linkage=x
		B: Established x/B linkage=x
		A: Held x/A linkage=x
		A: Originated y/A calling=A called=C linkage=y
		C: Delivered y/C calling=A called=C linkage=y
		C: Established y/C linkage=y
		A: Conferenced x/A second=y/A linkage=x list=x/A<x/A,x/B<x/B,x/C<y/C`)
	r.WantCalls("1 A=connected B=connected C=connected")
	r.Now += 120_000
	fsmtest.LayersOf(r.M).Calls.DropTombstone(2)
	r.Say(`C: Held y/C linkage=y`)
	r.WantCalls("1 A=connected B=connected C=hold")
	r.Claim("two")
	r.Snapshot("C", r.Ordinal, "y:hold far=A linkage=y")
	r.Snapshot("A", r.Ordinal, "x:connected linkage=x parties=A:connected,B:connected,C:hold")
	r.Snapshot("B", r.Ordinal, "x:connected far=A linkage=x")
	r.WantCalls("1 A=connected B=connected C=hold")
	if n := fsmtest.Data(r.M).Counters.Unsynced; n != 0 {
		t.Errorf("%d parties were not in line, want none", n)
	}
}

// The switch tells of one device only: the other parties of a call that is gone
// there are asked for as well.
func TestBothPartiesOfAClearedCall(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(2)
	r.Snapshot("A", r.Ordinal)
	r.WantVerified("A", true).WantVerified("B", false)
	r.Snapshot("B", r.Ordinal)
	r.WantVerified("B", true).WantCalls("")
}

// Who is transferred may be told before the one who does it, and knows one of the two
// calls only.
func TestTransferToldBackwards(t *testing.T) {
	for name, first := range map[string]string{
		"the consulted one first":  `C: Transferred y/A linkage=y other=+5 list=y/C<y/C,y/+5`,
		"the one who called first": `B: Transferred x/A linkage=x other=C list=x/B<x/B,x/C`,
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B", "C")
			r.Raise(2)
			far := "+5"
			if first[0] == 'B' {
				far = "B"
			}
			r.Say(`A: Originated x/A calling=A called=` + far + ` linkage=x
				A: Established x/` + far + ` linkage=x
				A: Held x/A linkage=x
				A: Originated y/A calling=A called=C linkage=y
				C: Delivered y/C calling=A called=C linkage=y
				C: Established y/C linkage=y`)
			r.Say(first)
			r.Say(`A: Transferred x/A second=y/A linkage=x other=C list=x/` + far + `<x/` + far + `,x/C<y/C`)
			r.WantCalls("1 " + far + "=connected C=connected")
			r.Say(`C: ConnectionCleared y/C linkage=y`)
			if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); len(d.Calls) != 0 {
				t.Errorf("A is in calls %v", d.Calls)
			}
		})
	}
}

// Who is transferred to may not have been told of yet: the switch says so, and nobody
// guesses that the call was answered.
func TestTransferToOneNotToldOf(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	for level, want := range map[uint32]string{1: "1 B=connected C=connected", 2: "1 B=connected C=stateunknown"} {
		r := fsmtest.NewRig(t, "A", "B", "C")
		if level > 1 {
			r.Raise(level)
		}
		r.Say(`A: Originated x/A calling=A called=B linkage=x
			B: Established x/B calling=A called=B linkage=x
			A: Held x/A linkage=x
			A: Originated y/A calling=A called=C linkage=y
			A: Transferred x/A second=y/A linkage=x other=C list=x/B<x/B,x/C<y/C:stateunknown`)
		r.WantCalls(want).WantVerified("C", level < 2)
		r.Say(`C: Delivered x/C calling=B called=C linkage=x`)
		r.WantCalls("1 B=connected C=alerting")
	}
}
