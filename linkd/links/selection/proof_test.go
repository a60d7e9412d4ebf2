package selection

import (
	"slices"
	"testing"
	"time"
)

func TestOptionalChangeNeedsProof(t *testing.T) {
	now := time.Now()
	failback := Active{Name: "active", Priority: 1, AutoFailback: true}
	unmonitored := Active{Name: "active", Priority: 3, LacksMonitors: true}
	requested := Active{Name: "active", Priority: 3, Requested: "spare"}
	for name, c := range map[string]struct {
		active       Active
		proof        Proof
		tries, moves bool
	}{
		"failback, untried":         {failback, Untried, true, false},
		"failback, inconclusive":    {failback, Inconclusive, false, false},
		"failback, proved":          {failback, Proved, false, true},
		"unmonitored, untried":      {unmonitored, Untried, true, false},
		"unmonitored, inconclusive": {unmonitored, Inconclusive, false, false},
		"unmonitored, proved":       {unmonitored, Proved, false, true},
		"requested, untried":        {requested, Untried, true, false},
		"requested, inconclusive":   {requested, Inconclusive, false, true},
		"no reason":                 {Active{Link: unmonitored.Link}, Untried, false, false},
	} {
		spare := Spare{Name: "spare", Priority: 2, Availability: Operational, Since: now, Ready: true, Proof: c.proof}
		r := c.active.Review([]Spare{spare}, now)
		if slices.Contains(r.Try, "spare") != c.tries || (r.To == "spare") != c.moves {
			t.Errorf("%s: %+v, want an exam %t and a change %t", name, r, c.tries, c.moves)
		}
	}
}

func TestOperatorsChangeWaitsForAnExpectedCover(t *testing.T) {
	began := time.Unix(1e9, 0)
	for name, tc := range map[string]struct{ coveredAfter, want time.Duration }{
		"covered":       {0, 0},
		"covered later": {2 * time.Second, 2 * time.Second},
		"never covered": {time.Hour, coverWait},
	} {
		a := Active{Name: "active", Requested: "spare"}
		var waited time.Duration
		for ; waited < time.Minute; waited += time.Second {
			spare := Spare{Name: "spare", Availability: Operational, Ready: true, ExpectsCover: waited < tc.coveredAfter}
			r := a.Review([]Spare{spare}, began.Add(waited))
			if r.To == "spare" {
				break
			}
			a.ForceAt = r.ForceAt
		}
		if waited != tc.want {
			t.Errorf("%s: the change waited for %v, want %v", name, waited, tc.want)
		}
	}
}
