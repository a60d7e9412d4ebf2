package impair

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
)

func TestFaultsStrikeOnlyTheirLinkUntilTheyAreCleared(t *testing.T) {
	var f Faults
	now, rng := time.Unix(0, 0), rand.New(rand.NewPCG(1, 1))
	check := func(link int, struck bool) {
		t.Helper()
		lost, delay := f.Loses(link, rng), f.Delay(&host.Request{Link: link}, now, rng)
		if lost != struck || (delay == time.Second) != struck {
			t.Errorf("link %d: lost %t, delay %v", link, lost, delay)
		}
	}
	for _, kind := range []string{"lose", "slow"} {
		if done, err := f.Cause(host.Fault{Kind: kind, Link: 1, Percent: 100, DelayMS: 1000}, now); !done || err != nil {
			t.Fatalf("%s: %t, %v", kind, done, err)
		}
	}
	check(1, true)
	check(2, false)
	if done, _ := f.Cause(host.Fault{Kind: "clear"}, now); done {
		t.Error("the face's own faults would stay")
	}
	check(1, false)
}
