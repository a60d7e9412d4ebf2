package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	rings = `
		A: Originated x/A calling=A called=B linkage=L1
		A: Delivered x/B calling=A called=B linkage=L1
		B: Delivered x/B calling=A called=B linkage=L1`
	talks = rings + `
		A: Established x/B calling=A called=B linkage=L1
		B: Established x/B calling=A called=B linkage=L1`
)

// The leader dies when the log has one copy of an event, and the standby brings the other one.
func TestCopiesAcrossTakeover(t *testing.T) {
	for what, c := range map[string]struct{ before, event string }{
		"stays in the queue": {`
			A: Originated x/A calling=A called=B linkage=L1
			A: Queued x/B calling=A called=B linkage=L1
			B: Queued x/B calling=A called=B linkage=L1`, "Queued x/B cause=remainsInQueue linkage=L1"},
		"is offered":     {"A: Originated x/A calling=A called=B linkage=L1", "Offered x/B calling=A called=B linkage=L1"},
		"is busy":        {"A: Originated x/A calling=A called=B linkage=L1", "Failed x/B calling=A called=B cause=busy linkage=L1"},
		"is bridged":     {talks, "Bridged x/B linkage=L1"},
		"leaves":         {talks, "NetworkReached x/O linkage=L1"},
		"never rang":     {talks, "Diverted x/C to=D cause=callForwardImmediate linkage=L1"},
		"is diverted":    {talks, "Diverted x/B to=C linkage=L1"},
		"rings outside":  {talks + "\nA: NetworkReached x/O linkage=L1\nB: NetworkReached x/O linkage=L1", "Delivered x/O linkage=L1"},
		"is picked up":   {talks + "\nA: Diverted x/B to=P cause=park linkage=L1\nB: Diverted x/B to=P cause=park linkage=L1", "Established x/B cause=callPickup linkage=L1"},
		"brings data":    {talks, "CallInformation x/A data=vip linkage=L1"},
		"presses digits": {talks, "DigitsGenerated x/A linkage=L1"},
	} {
		for _, via := range [][2]string{{"A", "B"}, {"B", "A"}} {
			r := fsmtest.NewRig(t, "A", "B", "C")
			r.Raise(state.LevelLateCopies)
			r.Say(c.before)
			r.Seen()
			r.Say(via[0] + ": " + c.event)
			first := r.New()
			r.Stood("A", "B", "C")
			r.Seen()
			r.Say(via[1] + ": " + c.event)
			if again := r.New(); len(first) != 1 || len(again) > 0 {
				t.Errorf("%s: %s tells %q, and %s tells %q again; %s", what, via[0], first, via[1], again, r.Calls())
			}
		}
	}
}

// The leader dies when one monitor is ahead of the other.
func TestMonitorsApartAtTakeover(t *testing.T) {
	for what, c := range map[string]struct{ before, after, told string }{
		"B answered and left": {rings + `
			B: Established x/B calling=A called=B linkage=L1
			B: ConnectionCleared x/B linkage=L1`, `
			A: Established x/B calling=A called=B linkage=L1
			A: ConnectionCleared x/B linkage=L1
			A: ConnectionCleared x/A linkage=L1`, `
			1 connectioncleared A | A=null`},
		"A has given up": {`
			A: Originated x/A calling=A called=B linkage=L1
			A: Delivered x/B calling=A called=B linkage=L1
			A: ConnectionCleared x/B linkage=L1
			A: ConnectionCleared x/A linkage=L1`, `
			B: Delivered x/B calling=A called=B linkage=L1
			B: ConnectionCleared x/B linkage=L1`, ``},
		"A gave up, and his next call has the same ID": {rings + `
			B: ConnectionCleared x/A linkage=L1`, `
			A: ConnectionCleared x/A linkage=L1
			B: ConnectionCleared x/B linkage=L1
			A: ServiceInitiated x/A linkage=L2
			A: Originated x/A calling=A called=B linkage=L2`, `
			1 connectioncleared B | B=null
			2 serviceinitiated A | A=initiated
			2 originated A | A=connected`},
	} {
		t.Run(what, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(state.LevelLateCopies)
			r.Say(c.before)
			r.Stood("A", "B")
			r.Seen()
			r.Say(c.after)
			r.Want(c.told)
		})
	}
}

// A call's ID is used again at once, and a copy of what the old call went through comes late.
func TestLateCopyOfAnotherLinkage(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C", "D")
	r.Raise(state.LevelLateCopies)
	r.Say(rings + `
		A: Established x/B calling=A called=B linkage=L1
		A: ConnectionCleared x/B linkage=L1
		A: ConnectionCleared x/A linkage=L1
		C: Originated x/C calling=C called=D linkage=L2
		D: Delivered x/D calling=C called=D linkage=L2`)
	r.Seen()
	r.Say("B: Established x/B calling=A called=B linkage=L1")
	r.Want("").WantCalls("2 C=connected D=alerting")
}
