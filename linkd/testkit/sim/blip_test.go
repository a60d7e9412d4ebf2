package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// The lengths lie around the moment at which the followers give up an absent leader.
func TestBlipCostsLittleMoreThanADeadHost(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range short.FirstNamed(map[string]struct{ delay, most time.Duration }{
		"near": {0, 900 * ms},
		"far":  {betweenSites, 1200 * ms},
	}) {
		for length := 560; length <= 720; length += setting(t, "SIM_BLIP_STEP", 120) {
			t.Run(fmt.Sprint(name, "/", length), func(t *testing.T) {
				o := Options{Seed: 1, Brief: true, Delay: c.delay, Episodes: onTheLeader(Blip, length, setting(t, "SIM_FAULTS", 3))}
				r := mustHold(t, o)
				t.Log("gap", r.LongestPause[Blip], "elections", r.Failovers)
				if gap := r.LongestPause[Blip]; gap > c.most {
					t.Errorf("events paused for %v, want at most %v:\n%s", gap, c.most, strings.Join(r.History, "\n"))
				}
			})
		}
	}
}
