package sessions_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func standAt(t *testing.T, level uint32) *fsmtest.Stand {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = level })
	r.Monitored("1000")
	r.Monitored("1001")
	r.Verify("1000", "1001")
	return r
}

func TestMonitorAfterAnExpiredSessionReportsOneGap(t *testing.T) {
	for _, level := range []uint32{state.LevelConfirmed - 1, state.LevelConfirmed} {
		r := standAt(t, level)
		r.Come(opens("ts", "a")).ReportsGap(&fsmpb.StartMonitor{Device: "1000"})
		r.Wait(2 * state.Minute)
		r.Monitored("1000")
		r.Verify("1000")
		r.Check()
		c := r.Come(opens("ts", "b"))
		got := []bool{
			r.Come(opens("new", "c")).ReportsGap(&fsmpb.StartMonitor{Device: "1000"}), c.ReportsGap(&fsmpb.StartMonitor{Device: "1001"}),
			c.ReportsGap(&fsmpb.StartMonitor{Device: "1000"}), c.ReportsGap(&fsmpb.StartMonitor{Device: "1000"}),
		}
		fsmtest.Diff(t, "gaps", got, []bool{false, false, level == state.LevelConfirmed, false})
	}
}

func TestMonitorAfterAnUnclaimedOneReportsAGap(t *testing.T) {
	r := standAt(t, state.LevelConfirmed)
	c := r.Come(opens("ts", "a"))
	c.ReportsGap(&fsmpb.StartMonitor{Device: "1000"})
	c.ReportsGap(&fsmpb.StartMonitor{Device: "1001"})
	c.Leaves()
	c = r.Come(opens("ts", "b"))
	if !c.ReportsGap(&fsmpb.StartMonitor{Device: "1001", RawFilter: 1}) {
		t.Error("no gap for a monitor with another filter")
	}
	r.Wait(r.M.View().Settings().UnclaimedMs)
	if !c.ReportsGap(&fsmpb.StartMonitor{Device: "1000"}) {
		t.Error("no gap for a monitor that was restarted too late")
	}
}

func TestUnclaimedMonitorsLastWhileTheirClientClaimsOthers(t *testing.T) {
	for _, level := range []uint32{state.LevelClaimProgress - 1, state.LevelClaimProgress} {
		r := standAt(t, level)
		c := r.Come(opens("ts", "a"))
		for range 3 {
			c.Start(&fsmpb.StartMonitor{Device: "1000"})
		}
		c.Leaves()
		c = r.Come(opens("ts", "b"))
		timer := r.M.View().Settings().UnclaimedMs
		r.Wait(timer * 2 / 3)
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		r.Wait(timer * 2 / 3)
		kept := r.M.View().MonitorCount() == 3
		r.Wait(timer / 2)
		if left := r.M.View().MonitorCount(); kept != (level == state.LevelClaimProgress) || left != 1 {
			t.Errorf("level %d: kept %t, and %d monitors are left in the end", level, kept, left)
		}
	}
}

func TestMonitorReportsAGapWhileItsExpiredSessionIsBeingRemoved(t *testing.T) {
	r := standAt(t, state.LevelConfirmed)
	r.Quick = true
	c := r.Come(opens("ts", "a"))
	for range state.BatchLimit {
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
	}
	c.Start(&fsmpb.StartMonitor{Device: "1001"})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
	if r.M.View().MonitorCount() != 1 || !r.Come(opens("ts", "b")).ReportsGap(&fsmpb.StartMonitor{Device: "1001"}) {
		t.Errorf("no gap, with %d monitors", r.M.View().MonitorCount())
	}
}

func TestClientWhoseRecordWasEvictedStillGetsAGap(t *testing.T) {
	const limit = 1024
	r := standAt(t, state.LevelConfirmed)
	r.Quick = true
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{FeedRecords: limit}}}})
	for i := range limit + 1 {
		c := r.Come(opens(fmt.Sprint("ts", i), "a"))
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
		r.Take()
	}
	r.Check()
	if n := fsmtest.DataOf(r.M.View()).ExpiredMonitors.Len(); n != limit {
		t.Errorf("%d records, want %d", n, limit)
	}
	for identity, want := range map[string]bool{"ts0": true, "ts1": true, "new": false} {
		if got := r.Come(opens(identity, "b")).ReportsGap(&fsmpb.StartMonitor{Device: "1000"}); got != want {
			t.Errorf("%s: gap %t", identity, got)
		}
	}
}
