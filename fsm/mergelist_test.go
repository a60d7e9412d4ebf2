package fsm

import (
	"fmt"
	"strings"
	"testing"
)

// A client learns a party's new call ID from the connection list alone, so the list must name each
// connection that leaves a retired call.
func TestMergerListsEveryMovedConnection(t *testing.T) {
	const bothCalls = "B: Delivered y/B calling=A called=B"
	for name, c := range map[string]struct{ before, event, want string }{
		"complete list": {"", "Transferred x/A second=y/A other=C list=x/B<x/B,x/C<y/C", "B 1>1, C 2>1"},
		"no list":       {"", "Transferred x/A second=y/A other=C", "B 1>1, C 2>1"},
		"short list":    {"", "Transferred x/A second=y/A other=C list=z/C<y/C", "C 2>3, B 1>3"},
		"nobody moves":  {"", "Transferred x/A other=C", ""},
		"in both calls": {bothCalls, "Transferred x/A second=y/A other=C list=x/B<x/B,x/C<y/C", "B 1>1, C 2>1, B 2>1"},
		"conference":    {"", "Conferenced x/A second=y/A other=C", "B 1>1, A 1>1, C 2>1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := consulting(t, true)
			r.m.s.level = levelMoves
			if c.before != "" {
				r.say(c.before)
			}
			r.say("A: " + c.event)
			var got []string
			for _, record := range r.seen() {
				for _, n := range record.GetCall().GetConnections() {
					got = append(got, fmt.Sprintf("%s %d>%d", n.Device, n.OldCall, n.Call))
				}
			}
			if got := strings.Join(got, ", "); got != c.want {
				t.Errorf("%s lists %q, want %q", c.event, got, c.want)
			}
		})
	}
}
