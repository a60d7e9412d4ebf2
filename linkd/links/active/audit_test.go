package active_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// afterTakeover has one call at 1900, and a new leader that audits one device per second. If lost is set,
// the call has ended without an event just before the takeover.
func afterTakeover(t *testing.T, lost bool, settings ...[2]string) *linktest.Rig {
	r := linktest.New(t, nil, "a", "b")
	r.Configure("resync_rate", "20")
	for _, s := range settings {
		r.Configure(s[0], s[1])
	}
	r.Begin("a")
	time.Sleep(10 * time.Second)
	call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
	r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
	time.Sleep(time.Second)
	if lost {
		r.Fault(switchsim.Fault{Kind: "forget", Calls: []string{call}})
	}
	r.Nodes["a"].Kill()
	r.Nodes["b"].Lead()
	r.Await(10*time.Second, "the takeover", linktest.ServedBy("b"))
	return r
}

func unaudited(v *fsm.State) (ids []string) {
	for d := range v.Unaudited("sw") {
		ids = append(ids, d.Id)
	}
	return ids
}

func TestProvedTakeoverIsAuditedSlowlyAndCallsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := afterTakeover(t, false)
		defer r.Close()
		time.Sleep(2500 * time.Millisecond)
		all, left := r.State().Census("sw").Monitored, unaudited(r.State())
		if len(left) != all-3 || slices.Contains(left, "1900") {
			t.Errorf("of %d devices, %v await the audit; want all but 1900 and two others", all, left)
		}
		time.Sleep(time.Duration(all) * time.Second)
		if left, gaps := unaudited(r.State()), r.State().Gaps("sw"); len(left)+len(gaps) > 0 {
			t.Errorf("the audit has left out %v, and listed the gaps %v", left, gaps)
		}
	})
}

func TestAuditRepairsAWrongProofAndReportsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := afterTakeover(t, true)
		defer r.Close()
		from := r.End()
		time.Sleep(9 * time.Second)
		v := r.State()
		if stuck(r) > 0 || len(unaudited(v))+v.UnverifiedCount() > 0 {
			t.Errorf("%d stuck calls, %d unverified devices, and %v await the audit", stuck(r), v.UnverifiedCount(), unaudited(v))
		}
		if reported := r.ReportedGaps(from); len(reported) != 1 || !reported["1900"] || len(v.Gaps("sw")) != 1 {
			t.Errorf("messagesLost for %v, and the gaps %v; want one of 1900", reported, v.Gaps("sw"))
		}
	})
}

func TestAuditRunsWithFewOutstandingRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := afterTakeover(t, false, [2]string{"max_outstanding", "2"})
		defer r.Close()
		r.Await(time.Second, "the audit's start", func(v *fsm.State) bool { return len(unaudited(v)) > 0 })
		r.Await(5*time.Minute, "the audit's end", func(v *fsm.State) bool { return len(unaudited(v)) == 0 })
	})
}
