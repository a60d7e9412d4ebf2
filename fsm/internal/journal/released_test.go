package journal_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The new link has other call IDs, so its backlog waits for a snapshot, which releases all of it at once.
func TestAgentKeepsItsStatesWhileItsEventsWait(t *testing.T) {
	r := newAgentRig(t, "csta", state.LevelReleasedSteps, directCall+"\nA: Delivered x/A calling=55 called=A\nA: Established x/A")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Say("A: ConnectionCleared z/A local=null")
	r.report("AgentNotReady")
	r.report("AgentReady")
	r.want()
	r.Snapshot("A", r.Ordinal, "w:connected calling=66 called=A parties=66:connected,A:connected")

	var states []string
	for _, event := range r.events() {
		states = append(states, strings.Fields(event)[0])
	}
	if want := []string{"NOT_READY", "BUSY"}; !slices.Equal(states, want) {
		t.Errorf("the agent had the states %v, want %v", states, want)
	}
}
