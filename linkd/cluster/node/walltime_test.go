package node

import (
	"testing"
	"time"
)

// wallTimeIsOff checks the wall time of a new entry on every running node.
func (v *stalling) wallTimeIsOff(want time.Duration) {
	v.t.Helper()
	lead, _ := v.leader()
	if _, err := lead.Log().Propose(v.t.Context(), put("now")); err != nil {
		v.t.Fatal(err)
	}
	at := lead.Replica().View().TimeMS()
	now, leaders := time.Now(), lead.Replica().View().WallMS(at)
	if off := time.UnixMilli(leaders).Sub(now); (off - want).Abs() > 300*time.Millisecond {
		v.t.Errorf("with %s leading, wall time is off by %s, want %s", lead.o.ID, off, want)
	}
	time.Sleep(time.Second)
	for id, n := range v.nodes {
		if got := n.Replica().View().WallMS(at); got != leaders {
			v.t.Errorf("%s dates the entry %d, and the leader %d", id, got, leaders)
		}
	}
}

func TestWallTimeIsRightAfterAnOutage(t *testing.T) {
	withStalling(t, func(v *stalling) {
		v.outage(true)
		v.wallTimeIsOff(0)
	})
}

func TestLoneVoterFollowsItsWallClock(t *testing.T) {
	withStalling(t, func(v *stalling) {
		for _, id := range []string{"n2", "n3"} {
			if err := v.nodes["n1"].Members().Remove(v.t.Context(), id, true); err != nil {
				v.t.Fatal(err)
			}
			v.kill(id)
		}
		v.kill("n1")
		time.Sleep(20 * time.Second)
		v.up("n1")
		v.wallTimeIsOff(0)
		v.hosts["n1"].offset.Store(int64(time.Hour))
		v.wallTimeIsOff(time.Hour)
	})
}

func TestWallTimeIgnoresOneWrongClock(t *testing.T) {
	for _, off := range []time.Duration{year, -year} {
		withStalling(t, func(v *stalling) {
			v.hosts["n2"].offset.Store(int64(off))
			v.give("n2")
			v.wallTimeIsOff(0)
			v.hosts["n2"].offset.Store(0)
			v.give("n1")
			v.hosts["n1"].offset.Store(int64(off))
			v.wallTimeIsOff(0)
			time.Sleep(time.Minute)
			v.wallTimeIsOff(0)
		})
	}
}

func TestWallTimeFollowsClocksThatStepTogether(t *testing.T) {
	withStalling(t, func(v *stalling) {
		for _, step := range []time.Duration{3 * time.Second, -time.Hour} {
			for _, h := range v.hosts {
				h.offset.Store(int64(step))
			}
			time.Sleep(11 * time.Second)
			v.wallTimeIsOff(step)
		}
	})
}
