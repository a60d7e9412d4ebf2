package crash

import (
	"cmp"
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

const ms = time.Millisecond

// fakeHost is the host of a leader that has been silent since began.
type fakeHost struct {
	began            time.Time
	limit, roundTrip time.Duration
	// Knocks from respondsFrom on have the result response; earlier ones are lost. 0: all are lost.
	respondsFrom time.Duration
	response     error
	// sendsAt is when the leader sends something other than a Raft request; 0: never.
	sendsAt time.Duration
}

func (h fakeHost) AbsenceLimit() time.Duration    { return cmp.Or(h.limit, 550*ms) }
func (fakeHost) Preconnect(string)                {}
func (h fakeHost) RoundTrip(string) time.Duration { return h.roundTrip }

func (h fakeHost) Silence(string) time.Duration {
	if age := time.Since(h.began); age >= h.sendsAt {
		return age - h.sendsAt
	}
	return time.Since(h.began)
}

func (h fakeHost) Knock(ctx context.Context, _ string) error {
	var responded <-chan time.Time
	if h.respondsFrom > 0 && time.Since(h.began) >= h.respondsFrom {
		responded = time.After(h.roundTrip)
	}
	select {
	case <-responded:
		return h.response
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestOnlyAnAbsentHostShortensTheLeadersTime(t *testing.T) {
	for name, c := range map[string]struct {
		host fakeHost
		// otherHears makes the other voter disagree.
		otherHears bool
		election   time.Duration // 0: none
		absent     bool
	}{
		"absent":                     {election: 550 * ms, absent: true},
		"absent and far":             {host: fakeHost{roundTrip: 100 * ms}, election: 650 * ms, absent: true},
		"its network has no route":   {host: fakeHost{respondsFrom: 1, response: syscall.ENETUNREACH}, election: 550 * ms, absent: true},
		"absent for this node alone": {otherHears: true, absent: true},
		"stalled":                    {host: fakeHost{respondsFrom: 1}, election: time.Second},
		"stalled and far":            {host: fakeHost{respondsFrom: 1, roundTrip: 400 * ms}, election: time.Second},
		"the first knocks are lost":  {host: fakeHost{respondsFrom: 510 * ms}, election: time.Second},
		"a firewall resets":          {host: fakeHost{respondsFrom: 1, response: syscall.ECONNREFUSED}, election: time.Second},
		"a firewall prohibits":       {host: fakeHost{respondsFrom: 1, response: syscall.EHOSTUNREACH}, election: time.Second},
		"this node has no sockets":   {host: fakeHost{respondsFrom: 1, response: syscall.EMFILE}, election: time.Second},
		"another connection works":   {host: fakeHost{sendsAt: 400 * ms}, election: time.Second},
		"the limit is not shortened": {host: fakeHost{limit: time.Second}, election: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.host.began = time.Now()
				other := Unheard{Leader: "n1", Term: 3, Silent: !c.otherHears, Report: Report{LastTerm: 3, LastIndex: 5}}
				f := &fake{answers: map[string]any{"a3": other}, term: 3, index: 6, state: raft.Follower, heard: c.host.began}
				var election time.Duration
				elect := func(context.Context) error {
					election = time.Since(c.host.began)
					f.change(func() { f.nobody = true })
					return nil
				}
				w := f.watch(Options{Elect: elect, Patience: time.Second, Hosts: c.host})
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				defer cancel()
				w.Run(ctx)
				if election != c.election {
					t.Errorf("election after %v, want %v", election, c.election)
				}
				if w.Absent("n1") != c.absent || w.Absent("n3") {
					t.Errorf("n1 is absent: %t, want %t; n3 is absent: %t", w.Absent("n1"), c.absent, w.Absent("n3"))
				}
			})
		})
	}
}
