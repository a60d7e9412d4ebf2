package xsilink

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// snapshotOf1000 delivers a snapshot without calls, with a sequence number.
func (r *rig) snapshotOf1000(n int) {
	a := r.event("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription})
	a.event.SequenceNumber = n
	r.c.inbox.take(a)
}

// callFrom1000 delivers another user's event of a new call, and returns the ordinal of its fact.
func (r *rig) callFrom1000() uint64 {
	ordinal := r.Last() + 1
	r.c.inbox.take(r.event("1001", told(xsi.CallReceived, call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000"))))
	return ordinal
}

// wantSpans checks whether the span of the last snapshot includes an ordinal.
func (r *rig) wantSpans(ordinal uint64, want bool) {
	r.Helper()
	for _, f := range slices.Backward(r.facts) {
		if s := f.GetDeviceSnapshot(); s != nil {
			if got := s.Began < ordinal; got != want {
				r.Errorf("the snapshot begins after fact %d: spans fact %d = %v, want %v", s.Began, ordinal, got, want)
			}
			return
		}
	}
	r.Error("no snapshot was sent")
}

// A snapshot must not clear a connection that another user has reported since it may have been taken.
func TestDelayedSnapshotSpansNewerCalls(t *testing.T) {
	request := func(r *rig) *ask {
		a := &ask{began: r.Last(), done: func(bool) {}}
		r.c.subs.asked["1000"] = append(r.c.subs.asked["1000"], a)
		return a
	}
	t.Run("behind a missing event", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			r.c.inbox.take(r.numbered(1, "first"))
			r.snapshotOf1000(3)
			ordinal := r.callFrom1000()
			r.c.inbox.take(r.numbered(2, "second"))
			r.wantSpans(ordinal, true)
		})
	})
	for name, delay := range map[string]func(*rig){
		"after its request timed out": func(r *rig) { r.c.subs.unask("1000", request(r)) },
		"after an earlier request's":  func(r *rig) { request(r); request(r); r.snapshotOf1000(0) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			delay(r)
			ordinal := r.callFrom1000()
			r.snapshotOf1000(0)
			r.wantSpans(ordinal, true)
			request(r)
			r.snapshotOf1000(0)
			r.wantSpans(ordinal, false)
		})
	}
}

func TestMissingSequenceNumberIsReportedAsALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.snapshotOf1000(1)
		r.snapshotOf1000(5)
		time.Sleep(2 * gapWait)
		synctest.Wait()
		r.c.InTurn(func() {
			if !slices.ContainsFunc(r.facts, func(f *fsmpb.Fact) bool { return f.Sequence == 5 && f.Restarted }) {
				t.Errorf("the facts are %v, want a gap before number 5", r.facts)
			}
		})
	})
}

// A half keeps its state while the caller hears the failure treatment.
func TestSnapshotKeepsAFailedConnection(t *testing.T) {
	r := newRig(t)
	c := call("a1", "t1", xsi.Originator, xsi.CallAlerting, "")
	r.say("1000", told(xsi.CallOriginated, c))
	r.say("1000", told(xsi.CallReleasing, c))
	r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}), "snapshot 1000 t1:fail:")
}

func TestNewLeadersSnapshotKeepsAFailedConnection(t *testing.T) {
	r := newRig(t)
	r.parts["1000"] = []driver.Part{{Tracking: []string{"t1"}, Parties: []driver.Party{{Device: "1000", State: fsmpb.ConnectionState_FAIL}}}}
	c := call("a1", "t1", xsi.Originator, xsi.CallAlerting, "")
	r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}), "snapshot 1000 t1:fail:")
}
