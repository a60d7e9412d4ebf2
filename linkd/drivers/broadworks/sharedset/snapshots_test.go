package sharedset

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/transport/xsi"
)

// snapshotOf1000 delivers a snapshot without calls, with a sequence number.
func (r *rig) snapshotOf1000(n int) {
	a := r.event("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription})
	a.SequenceNumber = n
	r.take(a)
}

// callFrom1000 delivers another user's event of a new call, and returns the ordinal of its fact.
func (r *rig) callFrom1000() uint64 {
	ordinal := r.LastOrdinal() + 1
	r.take(r.event("1001", xsitest.CallEvent(xsi.CallReceived, xsitest.Call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000"))))
	return ordinal
}

// wantSpans checks whether the span of the last snapshot includes an ordinal.
func (r *rig) wantSpans(ordinal uint64, want bool) {
	r.Helper()
	for _, f := range slices.Backward(r.Facts) {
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
func TestSnapshotBehindAMissingEventSpansNewerCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.take(r.numbered(1, "first"))
		r.snapshotOf1000(3)
		ordinal := r.callFrom1000()
		r.take(r.numbered(2, "second"))
		r.wantSpans(ordinal, true)
		r.snapshotOf1000(4)
		r.wantSpans(ordinal, false)
	})
}

func TestRequestedSnapshotSpansTheCallsSinceItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.awaitSnapshot()
		ordinal := r.callFrom1000()
		r.snapshotOf1000(0)
		r.wantSpans(ordinal, true)
	})
}

func TestMissingSequenceNumberIsReportedAsALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.snapshotOf1000(1)
		r.snapshotOf1000(5)
		synctest.Sleep(2 * gapWait)
		r.conn.WithEventLock(func() {
			if !slices.ContainsFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.Sequence == 5 && f.Restarted }) {
				t.Errorf("the facts are %v, want a gap before number 5", r.Facts)
			}
		})
	})
}
