package standbyproof_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestOmittedEventsAreNotTakenForALag(t *testing.T) {
	// age is that of the standbys, in calls. At their very start, a few omitted events look like late copies.
	for age, omitted := range map[int]int{2: 40, 4: 8, 20: 40} {
		t.Run(fmt.Sprint(age, omitted), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 2 }, "a", "b")
				defer r.Close()
				r.Nodes["a"].Start()
				r.Begin("a")
				r.Nodes["b"].Start()
				for i := range age + 30 {
					time.Sleep(500 * time.Millisecond)
					if i == age {
						r.Fault(switchsim.Fault{Kind: "lose", Link: 1, Next: omitted})
					}
					from := 1900 + 2*(i%3)
					call := r.Do(switchsim.Move{Action: "dial", Device: fmt.Sprint(from), To: fmt.Sprint(from + 1)})
					r.Do(switchsim.Move{Action: "clearcall", Call: call})
				}
				for id, n := range r.Nodes {
					for _, b := range append(n.Links.BrokenAssumptions("l1"), n.Links.BrokenAssumptions("l2")...) {
						if strings.Contains(b.Remedy, "monitor_lag") {
							t.Errorf("after %d calls, %s advises %v", age, id, b)
						}
					}
				}
			})
		})
	}
}
