package tracks_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The active link has stopped its events, so its response to B's MakeCall is ahead of the standby's backlog.

const (
	endOfFirst = `
		A: ConnectionCleared x/+1 local=connected
		A: ConnectionCleared x/A local=null`
	abandoned = `
		Q: Queued x/Q calling=+2 called=Q local=queued_state
		Q: ConnectionCleared x/+2 local=queued_state
		Q: ConnectionCleared x/Q local=null`
	madeByB = `
		B: ServiceInitiated x/B local=initiated
		B: Originated x/B calling=B called=+3 local=connected`
)

// eachRelay runs a test with and without the relay, after some events.
func eachRelay(t *testing.T, events string, test func(rig)) {
	for _, relayed := range []bool{false, true} {
		t.Run(fmt.Sprint("relay ", relayed), func(t *testing.T) {
			r := newRig(t, state.MaxLevel, events)
			r.SetRelay(relayed)
			r.Pass(5 * state.Second)
			test(r)
		})
	}
}

// makeCall has the switch respond to a MakeCall of B with the call ID x.
func (r rig) makeCall() {
	r.request("MakeCall", "B")(&fsmpb.Outcome{Connection: fsmtest.Conn("x/B")}, "x")
}

// commitBacklog fails over to a standby with the same call IDs, and ends with the snapshots of its resync.
func (r rig) commitBacklog(events string) {
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch, NameEpoch: r.Epoch}, nil)
	r.Copies(events)
	r.snapshot("A").snapshot("Q").snapshot("B", "x:connected")
}

func TestResponseLeavesItsCallIDToACallWhoseEndIsToCome(t *testing.T) {
	eachRelay(t, talking, func(r rig) {
		r.makeCall()
		r.commitBacklog(endOfFirst + madeByB)
		r.WantCalls("2 B=connected")
	})
}

func TestBacklogsEarlierCallIsNotTheOneThatAResponseAnnounced(t *testing.T) {
	eachRelay(t, "", func(r rig) {
		r.makeCall()
		r.commitBacklog(abandoned + madeByB)
		r.WantCalls("1 B=connected")
	})
}

func TestAnnouncedCallKeepsItsIDThroughAFailover(t *testing.T) {
	eachRelay(t, "", func(r rig) {
		r.makeCall()
		r.commitBacklog(madeByB)
		r.WantCalls("1 B=connected")
	})
}

func TestAnnouncedCallReplacesOneWhoseEndWasLost(t *testing.T) {
	eachRelay(t, talking, func(r rig) {
		r.makeCall()
		r.Copies(madeByB)
		r.WantCalls("2 B=connected")
	})
}
