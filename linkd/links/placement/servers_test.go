package placement

import (
	"strings"
	"testing"
	"time"
)

func TestLeadershipMovesForAReturningServerOnlyWithoutOtherLoss(t *testing.T) {
	continuing := func(links string) Report { return Report{"pbx": {Standby: time.Hour, Servers: strings.Fields(links)}} }
	for links, want := range map[string]string{"a b": "n3", "a": "", "b": ""} {
		c, p := healthy(), new(Policy)
		c.Returning, c.Leader.Report, c.Others[1].Report = []string{"b"}, continuing("a"), continuing(links)
		p.Begin()
		if move, _ := p.Decide(time.Now(), c); move.To != want {
			t.Errorf("n3 continues %q, and leadership moves to %q", links, move.To)
		}
	}
}
