package asterisk

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

// Two events of one moment have IDs of their own, and one has the same wherever it comes.
func TestEventIDs(t *testing.T) {
	seen := make(map[string]bool)
	for name := range expected {
		events, _, _ := recorded(t, name)
		for _, m := range events {
			id := eventID(m)
			if seen[id] {
				t.Errorf("%s comes twice: %v", id, m)
			}
			seen[id] = true
			if again := eventID(&ami.Message{Headers: slices.Clone(m.Headers)}); again != id {
				t.Errorf("%s is %s as well", id, again)
			}
		}
	}
	if len(seen) < 500 {
		t.Errorf("%d events", len(seen))
	}
}
