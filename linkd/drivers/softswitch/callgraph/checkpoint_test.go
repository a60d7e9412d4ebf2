package callgraph

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
)

func TestNoteOfAStandingConferenceStaysWithinItsLimit(t *testing.T) {
	c := &Call{Calling: "1001"}
	g := New(Directory{})
	g.end(c, "1001")
	for i := range 3000 {
		g.end(c, fmt.Sprint("+4930555", 10000+i))
	}
	if size := len(encode(c.fields())); size > fsm.MaxNoteBytes || !slices.Contains(c.left, "1001") || !slices.Contains(c.left, "+493055512999") {
		t.Errorf("the note has %d bytes and %d former parties", size, len(c.left))
	}
}

func TestGraphAheadOfACheckpointKeepsItsOwnTimers(t *testing.T) {
	own, stored := New(Directory{}), New(Directory{})
	running := timer{at: time.Unix(3600, 0), kind: wrapUpTimer, device: "1004"}
	own.schedule(running)
	stored.schedule(timer{at: running.at, kind: wrapUpTimer, device: "1003"})
	if own.TakeListedCalls(stored); !slices.Equal(own.due, timers{running}) {
		t.Errorf("timers %v, want %v", own.due, running)
	}
}
