package sim

import (
	"cmp"
	"os"
	"testing"
)

// TestTwoServersEqualTheControlNode injects SIM_FAULTS single faults on Asterisk, or on SIM_PROTOCOL. Without
// SIM_FAULTS it runs three directed ones.
func TestTwoServersEqualTheControlNode(t *testing.T) {
	p := cmp.Or(Protocol(os.Getenv("SIM_PROTOCOL")), Asterisk)
	if !protocols[p].channels {
		t.Skip("only softswitches have separate servers")
	}
	first, wanted, perSeed := uint64(setting(t, "SIM_SEED", 1)), setting(t, "SIM_FAULTS", 0), setting(t, "SIM_EPISODES", 25)
	if wanted == 0 {
		episodes := []Episode{{{Crash, 0, 700, 500, 0}}, {{LinkReset, 0, 700, 100, 0}}, {{LinkDrop, 0, 700, 100, 1}}}
		r := mustHold(t, Options{Seed: first, Protocol: p, Traits: []Trait{Servers}, With: []ClientKind{AppClient}, Control: true, Hurried: true, Episodes: episodes})
		if r.Controlled == 0 {
			t.Error("nothing was compared")
		}
		return
	}
	t.Setenv("SIM_TRAITS", string(Sites))
	faults, compared := 0, 0
	runSeeds(t, first, func(seed uint64) bool { return int(seed-first)*perSeed < wanted }, func(seed uint64) Options {
		o := drawSingleFaults(t, seed, p, min(wanted, perSeed))
		o.Traits = append(o.Traits, Servers)
		return o
	}, func(_ Options, r Result) {
		for _, n := range r.Injected {
			faults += n
		}
		compared += r.Controlled
	})
	t.Logf("%d faults, %d messages equal the control node's", faults, compared)
	if compared == 0 {
		t.Error("nothing was compared")
	}
}
