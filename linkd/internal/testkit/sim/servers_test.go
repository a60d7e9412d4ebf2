package sim

import (
	"testing"
)

// The leader dies, then only its connections are reset, and then all nodes lose the second server.
func TestTwoServersEqualTheControlNode(t *testing.T) {
	r := mustHold(t, Options{
		Seed: 1, Protocol: Asterisk, Traits: []Trait{Servers}, With: []ClientKind{AppClient}, Control: true, Hurried: true,
		Episodes: []Episode{{{Crash, 0, 700, 500, 0}}, {{LinkReset, 0, 700, 100, 0}}, {{LinkDrop, 0, 700, 100, 1}}},
	})
	if r.Controlled == 0 {
		t.Error("nothing was compared")
	}
}
