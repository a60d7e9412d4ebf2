package fsm_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestPublicCallIDsRiseThroughRestoresAndRecoveries(t *testing.T) {
	const formed = 1_800_000_000_000
	var last uint64
	var issued []uint64
	form := func(wallMS int64) *fsmtest.Rig {
		r := fsmtest.NewRig(t, "A")
		r.Raise(1)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, WallMs: wallMS}}})
		return r
	}
	recoverAt := func(r *fsmtest.Rig, wallMS int64) {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n1", WallMs: wallMS}}})
	}
	call := func(r *fsmtest.Rig, when string) (number uint64) {
		t.Helper()
		r.Say(fmt.Sprintf("A: Delivered x%d/A calling=55 called=A", len(issued)))
		v := r.M.View()
		number = v.Counters().Call
		id := v.PublicCallID(number)
		if id <= last || id >= 1<<52 || v.CallOfPublicID(id) != number || number >= 1<<31 {
			t.Fatalf("%s: call %d has the ID %d, after %d", when, number, id, last)
		}
		last, issued = id, append(issued, id)
		fsmtest.CheckRestored(t, r.M)
		return number
	}

	old := form(0)
	if call(old, "in an existing cluster") != last {
		t.Errorf("an existing cluster has the ID %d", last)
	}
	recoverAt(old, formed-state.Hour)
	if call(old, "after its recovery"); old.M.View().PublicCallID(1) != 1 || old.M.View().CallOfPublicID(1) != 1 {
		t.Error("a recovery has changed an earlier call's ID")
	}

	r, copied := form(formed), form(formed)
	call(r, "after a restore")
	recoverAt(r, formed+state.Second)
	call(r, "after a recovery")
	recoverAt(copied, formed+2*state.Second)
	call(copied, "after a second recovery from the same data")

	r = form(formed + 3*state.Second)
	call(r, "after a restore that follows at once")
	for _, id := range issued[:len(issued)-1] {
		if n := r.M.View().CallOfPublicID(id); n != 0 {
			t.Errorf("the stale ID %d means call %d", id, n)
		}
	}
	recoverAt(r, 1000)
	call(r, "after a recovery with a wrong clock")
	if v, id := r.M.View(), uint64(state.FirstIslandID+5); v.PublicCallID(id) != id || v.CallOfPublicID(id) != id || v.PublicCallID(0) != 0 {
		t.Error("an island's ID or 0 is changed")
	}
}
