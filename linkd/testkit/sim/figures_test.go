package sim

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// Other runs monitor the queue only if their seed draws that trait.
func TestFailoverChangesNoQueueFigure(t *testing.T) {
	short.Skip(t)
	for _, p := range directedProtocols() {
		if p == BER { // its journal is XML's
			continue
		}
		t.Run(string(p), func(t *testing.T) {
			o := drawSingleFaults(t, uint64(setting(t, "SIM_SEED", 1)), p, setting(t, "SIM_FAULTS", 4))
			o.With, o.Traits = []ClientKind{AppClient}, slices.DeleteFunc(o.Traits, func(t Trait) bool { return t == LateMonitors })
			if !o.has(BusyQueue) {
				o.Traits = append(o.Traits, BusyQueue)
			}
			if r := mustHold(t, o); r.Visits == 0 {
				t.Error("no visit was compared")
			}
		})
	}
}
