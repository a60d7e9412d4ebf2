package tracks_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// afterLateMonitor has a gap in which A's monitor starts before B's. A's first event waits for A's snapshot,
// and so do the given ones behind it.
func afterLateMonitor(t *testing.T, level uint32, events string) rig {
	r := newRig(t, level, talking)
	r.SetRelay(false).Failover(devices...)
	r.Copies("A: Held y/A local=hold\n" + events)
	r.wantWaiting(true)
	return r
}

const heldCustomer = "y:hold " + customer + "hold"

func TestSnapshotDoesNotOvertakeWaitingEventsThatNameItsDevice(t *testing.T) {
	for name, events := range map[string]string{
		"callee": `A: ServiceInitiated z/A local=initiated
			A: Originated z/A calling=A called=B local=connected
			A: Delivered z/B calling=A called=B local=connected
			A: Established z/B calling=A called=B local=connected
			A: ConnectionCleared z/A local=null`,
		"caller": `A: Delivered z/A calling=B called=A local=alerting
			A: Established z/A calling=B called=A local=connected
			A: ConnectionCleared z/A local=null`,
	} {
		t.Run(name, func(t *testing.T) {
			r := afterLateMonitor(t, state.LevelPartyOrder, events)
			r.snapshot("B")
			r.M = fsmtest.CheckRestored(t, r.M)
			r.snapshot("A", heldCustomer).snapshot("Q").wantWaiting(false)
			r.WantCalls("1 +1=connected A=hold").WantVerified("B", true)
			r.Seen()
			r.Pass(5 * state.Second)
			for _, record := range r.Seen() {
				if record.GetCall() != nil {
					t.Errorf("the repair goes on after the resync: %s", fsmtest.Brief(record))
				}
			}
		})
	}
}

func TestSnapshotOvertakesWaitingEventsOfOtherParties(t *testing.T) {
	r := afterLateMonitor(t, state.LevelPartyOrder, "A: Delivered z/A calling=B called=A local=alerting")
	r.snapshot("Q").WantVerified("Q", true)
	r.snapshot("B").WantVerified("B", false)
	r.Pass(5*state.Second).WantVerified("B", true)
}

func TestSnapshotOvertakesAnyOtherDevicesEventsAtEarlierLevels(t *testing.T) {
	r := afterLateMonitor(t, state.LevelPartyOrder-1, "A: Delivered z/A calling=B called=A local=alerting")
	r.snapshot("B").WantVerified("B", true)
}

// Without the relay, A's clients receive the first copy of an event, from whichever monitor it comes.
func TestOtherMonitorsCopyDoesNotOvertakeADevicesWaitingEvents(t *testing.T) {
	for level, want := range map[uint32]string{
		state.LevelCopyOrder:     "HELD A, HELD B",
		state.LevelCopyOrder - 1: "HELD B, HELD A",
	} {
		r := newRig(t, level, talking)
		r.SetRelay(false).Failover(devices...)
		r.snapshot("B").snapshot("Q")
		r.Copies(`B: Originated z/B calling=B called=A local=connected
			A: Delivered z/A calling=B called=A local=alerting cause=newCall
			A: Established z/A calling=B called=A local=connected`)
		r.wantWaiting(false)
		r.Seen()
		r.Copies("A: Held y/A local=hold\nB: Held z/B local=hold")
		r.snapshot("A", heldCustomer, "z:connected calling=B parties=A:connected,B:hold").wantWaiting(false)
		var got []string
		for _, record := range r.Seen() {
			if c := record.GetCall(); c != nil {
				got = append(got, c.Type.String()+" "+c.Device)
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("level %d: events %q, want %s", level, got, want)
		}
	}
}
