package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// Each habit meets an episode without harm, a crash of the leader and a planned switchover.
func TestSlowAndAbsentClients(t *testing.T) {
	episodes := []Episode{{{Reconnect, 0, 0, 100, 0}}, {{Crash, 0, 2500, 500, 0}}, {{Transfer, 1, 2000, 100, 0}}}
	for name, clients := range short.FirstNamed(map[string][]Client{
		"replay":       {{"any", Slow}, {"leader", Closes}, {"any", HalfOpen}, {"any", Away}, {"leader", Steady}},
		"messagesLost": {{"brief", Expires}, {"unprobed", Closes}, {"snapshot", Away}},
	}) {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(setting(t, "SIM_REPEAT", 1)) {
				r := mustHold(t, Options{Seed: 1 + seed, Relay: (seed%2 == 0) == (name == "replay"), Clients: clients, Episodes: episodes})
				if name == "replay" && r.ClientEvents == 0 {
					t.Error("nothing was compared")
				}
			}
		})
	}
}

// The client's node lags behind the state from which the island starts.
func TestIslandClearsCallsThatEndedBeforeItFormed(t *testing.T) {
	short.Skip(t)
	mustHold(t, Options{Seed: 900213, Strict: true, Relay: true, Witness: true, Island: true, Episodes: []Episode{
		{{Cut, 0, 223, 17301, 27}}, {{Cut, 0, 704, 2779, 50}}, {{Transfer, 2, 0, 100, 0}}, {{Cut, 0, 635, 14842, 39}},
	}})
}

func TestFollowsAllowsOnlyRepeatableEventsAgain(t *testing.T) {
	// Letters are events, capitals are repeatable, and "|" starts a new connection.
	for text, want := range map[string]bool{
		"abcd": true, "ab|cd": true, "aBC|bcd": true, "aBC|cd": true, "aBC|B|bcd": true,
		"abC|bcd": false, "abc": false, "aB|d": false, "aBbcd": false, "acbd": false,
	} {
		var received []receipt
		for part := range strings.SplitSeq(text, "|") {
			conn := new(hostConn)
			for _, r := range part {
				received = append(received, receipt{event: strings.ToLower(string(r)), conn: conn, number: int(r)})
			}
		}
		if got := follows(strings.Split("abcd", ""), 0, received, 0, func(r receipt) bool { return r.number < 'a' }); got != want {
			t.Errorf("%q for abcd: %t", text, got)
		}
	}
}

func TestConfirmedEventsAreRepeatableOnlyWithASecondSession(t *testing.T) {
	end := time.Now()
	for _, c := range []struct {
		namesake, want bool
		confirmed      time.Duration
	}{{false, true, step}, {false, false, 8 * time.Second}, {true, true, 8 * time.Second}, {true, false, 13 * time.Second}} {
		s := situationOf(Options{}, Episode{{Reconnect, 0, 0, 100, 0}})
		s.client.namesake = c.namesake
		conn := &hostConn{ended: end, responses: []response{{end.Add(-c.confirmed), 1}}}
		if got := (receipt{conn: conn}).mayRepeat(promise.NewTerms(promise.Needs{}, s.allowances()...)); got != c.want {
			t.Errorf("second session %t, event confirmed %v before the end: repeatable is %t", c.namesake, c.confirmed, got)
		}
	}
}
