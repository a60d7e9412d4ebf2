package sim

import (
	"strings"
	"testing"
	"time"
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

// The response to a heartbeat waits behind many seconds of events. The leader gives up a server, but the
// switch has dropped nothing.
func TestBacklogOnANarrowLineIsNoGap(t *testing.T) {
	r := mustHold(t, Options{
		Seed: 1, Protocol: FreeSWITCH, Traits: []Trait{Servers, Sites}, Delay: 15 * time.Millisecond, Hurried: true,
		Episodes: []Episode{{{Bandwidth, 0, 0, 35000, 54}}},
	})
	if !strings.Contains(lastEpisode(r), "keepalives unanswered") {
		t.Error("the leader gave up no connection")
	}
	if r.Gaps > 0 {
		t.Errorf("the narrow line caused %d gaps, want none", r.Gaps)
	}
}
