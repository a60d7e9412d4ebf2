package machine_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func advance(toMS int64) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: toMS}}}
}

func TestAdvanceClockKeepsRemainingTime(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = state.LevelClock - 1
	r.Refused(advance(r.Now+state.Hour), "operation", "invalidParameterValue")
	fsmtest.Data(r.M).Level = state.LevelClock
	c := r.Connect("ts1", "n")
	r.In(func(t *machine.Layers) {
		t.Txn.SetDeadline(fsmpb.DeadlineKind_LINGER, "pbx", r.Now+links.DefaultLinger)
	})
	remaining := func() (ms []int64) {
		v := r.M.View()
		for d := range fsmtest.DataOf(v).Deadlines.Values() {
			ms = append(ms, d.DueMs-v.TimeMS())
		}
		s, _ := v.Session(c.Session)
		return append(ms, s.DueMs-v.TimeMS())
	}
	before, to := remaining(), r.Now+2*state.Hour
	r.Ok(advance(to))
	r.Ok(advance(to)) // proposed again
	r.Ok(advance(to - state.Hour))
	if now, after := r.M.View().TimeMS(), remaining(); now != to || len(before) < 3 || !slices.Equal(before, after) {
		t.Errorf("log time is %d, want %d; remaining times are %v, were %v", now, to, after, before)
	}
	r.Refused(advance(1<<62), "operation", "invalidParameterValue")
}

func TestAdvanceClockBetweenTheCopiesOfAnEvent(t *testing.T) {
	r := fsmtest.Connected(t)
	fsmtest.Data(r.M).Level = state.LevelClock
	r.Say("A: Held x/A\nA: Retrieved x/A").Seen()
	r.Apply(advance(r.Now + 2*state.Hour))
	r.Now += 2 * state.Hour
	r.Say("B: Held x/A\nB: Retrieved x/A")
	r.Want("").WantCalls("1 A=connected B=connected")
}
