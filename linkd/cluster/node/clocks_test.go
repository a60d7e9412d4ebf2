package node

import (
	"testing"
	"time"
)

const year = 365 * 24 * time.Hour

func (v *stalling) logTimeLags(want time.Duration) {
	v.t.Helper()
	lead, _ := v.leader()
	v.writes(lead.o.ID, time.Second)
	if lag := time.Since(time.UnixMilli(lead.Replica().View().TimeMS())); (lag - want).Abs() > 15*time.Second {
		v.t.Errorf("with %s leading, log time lags by %s, want %s", lead.o.ID, lag, want)
	}
}

// outage stops all nodes for two hours, and starts two of them. They propose before they
// have replayed their logs, as a daemon does when it registers.
func (v *stalling) outage(snapshots bool) {
	v.writes("n1", time.Second)
	for id, n := range v.nodes {
		if snapshots {
			_ = n.Raft().Snapshot().Error()
		}
		v.net.Kill(id)
	}
	for id := range v.nodes {
		v.clean(id)
	}
	time.Sleep(2 * time.Hour)
	v.up("n1", "n2")
	for _, n := range v.nodes {
		go n.Log().Propose(v.t.Context(), put("early"))
	}
	v.settle()
}

func TestLogTimeCatchesUpAfterAnOutage(t *testing.T) {
	for _, snapshots := range []bool{false, true} {
		withStalling(t, func(v *stalling) {
			v.outage(snapshots)
			v.logTimeLags(0)
		})
	}
}

func TestLogTimeWaitsForClocksThatAgree(t *testing.T) {
	for _, off := range []time.Duration{year, -year} {
		withStalling(t, func(v *stalling) {
			v.hosts["n1"].offset.Store(int64(off))
			v.hosts["n2"].offset.Store(int64(off / 2))
			v.outage(false)
			v.give("n1")
			time.Sleep(time.Minute)
			v.logTimeLags(2 * time.Hour)
			v.hosts["n2"].offset.Store(0)
			v.up("n3")
			time.Sleep(15 * time.Second)
			v.logTimeLags(0)
		})
	}
}

func TestFounderWithAWrongClock(t *testing.T) {
	withStalling(t, func(v *stalling) { v.logTimeLags(0) }, func(v *stalling) { v.hosts["n1"].offset.Store(int64(year)) })
}

func TestLoneVoterDoesNotTrustItsClock(t *testing.T) {
	withStalling(t, func(v *stalling) {
		for _, id := range []string{"n2", "n3"} {
			if err := v.nodes["n1"].Members().Remove(v.t.Context(), id, true); err != nil {
				v.t.Fatal(err)
			}
			v.kill(id)
		}
		v.hosts["n1"].offset.Store(int64(year))
		time.Sleep(time.Minute)
		v.logTimeLags(0)
	})
}
