package asterisk

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

// A user who lacks read = agent is found out by the first call that a queue had, and nobody else ever is.
func TestDeafToQueues(t *testing.T) {
	found := 0
	for name := range expected {
		events, _, _ := recorded(t, name)
		hears := func(events []*ami.Message) bool {
			var d deaf
			for _, m := range events {
				d.event(m)
			}
			return !d.is.Load()
		}
		if !hears(events) {
			t.Errorf("%s: taken for one who hears nothing of queues", name)
		}
		if !hears(slices.DeleteFunc(events, func(m *ami.Message) bool { return strings.HasPrefix(m.Get("Privilege"), "agent") })) {
			found++
		} else if strings.HasPrefix(name, "queue-a") {
			t.Errorf("%s: not found", name)
		}
	}
	if found < 5 {
		t.Errorf("found in %d recordings", found)
	}
}
