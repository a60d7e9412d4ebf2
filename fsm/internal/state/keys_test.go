package state

import (
	"fmt"
	"math"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Keys sort as what they stand for does; their form is in snapshots.
func TestKeys(t *testing.T) {
	for _, id := range []uint64{0, 1, 9, 10, 4711, math.MaxUint64} {
		if got, want := IDKey(id), fmt.Sprintf("%020d", id); got != want {
			t.Errorf("idKey(%d) = %s, want %s", id, got, want)
		}
	}
	for kind, class := range map[fsmpb.DeadlineKind]string{1: "1", fsmpb.DeadlineKind_INTENT: "0", fsmpb.DeadlineKind_ROUTE: "0", 7: "1", 12: "1"} {
		if got, want := DeadlineKey(kind, "4711"), fmt.Sprintf("%02d%s4711", kind, Sep); got != want {
			t.Errorf("deadlineKey(%d) = %q, want %q", kind, got, want)
		}
		for _, due := range []int64{-5, 0, 1_790_000_000_000, math.MaxInt64} {
			d := &fsmpb.Deadline{Kind: kind, Key: "k", DueMs: due}
			if got, want := dueKey(d, DeadlineKey(kind, "k")), fmt.Sprintf("%s%020d%s%s", class, max(due, 0), Sep, DeadlineKey(kind, "k")); got != want {
				t.Errorf("dueKey(%v) = %q, want %q", d, got, want)
			}
		}
	}
}
