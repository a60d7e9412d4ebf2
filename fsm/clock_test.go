package fsm

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func advance(toMS int64) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: toMS}}}
}

func TestAdvanceClockKeepsRemainingTime(t *testing.T) {
	r := newStand(t)
	r.m.s.level = levelAgain
	r.refused(advance(r.now+hour), "operation", "invalidParameterValue")
	r.m.s.level = LevelClock
	c := r.connect("ts1", "n")
	r.in(func(t *txn) { t.setDeadline(fsmpb.DeadlineKind_LINGER, "pbx", r.now+DefaultLinger) })
	remaining := func() (ms []int64) {
		v := r.m.View()
		for d := range values(v.deadlines.all()) {
			ms = append(ms, d.DueMs-v.TimeMS())
		}
		s, _ := v.Session(c.session)
		return append(ms, s.DueMs-v.TimeMS())
	}
	before, to := remaining(), r.now+2*hour
	r.ok(advance(to))
	r.ok(advance(to)) // proposed again
	r.ok(advance(to - hour))
	if now, after := r.m.View().TimeMS(), remaining(); now != to || len(before) < 3 || !slices.Equal(before, after) {
		t.Errorf("log time is %d, want %d; remaining times are %v, were %v", now, to, after, before)
	}
	r.refused(advance(1<<62), "operation", "invalidParameterValue")
}

func TestAdvanceClockBetweenTheCopiesOfAnEvent(t *testing.T) {
	r := connected(t)
	r.m.s.level = LevelClock
	r.say("A: Held x/A\nA: Retrieved x/A").seen()
	r.apply(advance(r.now + 2*hour))
	r.now += 2 * hour
	r.say("B: Held x/A\nB: Retrieved x/A")
	r.want("").wantCalls("1 A=connected B=connected")
}
