package callmodel_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// The feed tells once what the switch calls a call: whoever asks later what was said of
// it needs both names, and the call is over.
func TestFeedNamesCalls(t *testing.T) {
	for level, want := range map[uint32]string{fsm.LevelMembers: "", fsm.LevelOperators: "ORIGINATED one/x DELIVERED one/y "} {
		r := fsmtest.NewRig(t, "A", "B")
		r.Raise(level)
		r.Say(`A: Originated x/A calling=A called=B
			B: Delivered x/B calling=A called=B
			A: ConnectionCleared x/A
			B: ConnectionCleared x/B
			B: Delivered y/B calling=+4930555 called=B
			B: Established y/B`)
		told := ""
		for _, x := range r.Seen() {
			if ch := x.GetCall(); ch.GetNamed() != nil {
				told += fmt.Sprintf("%s %s/%s ", ch.Type, ch.Named.Link, ch.Named.Call)
			}
		}
		if told != want {
			t.Errorf("level %d: the feed names %q, want %q", level, told, want)
		}
	}
}
