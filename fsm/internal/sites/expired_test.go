package sites_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestMonitorsOfTheOtherSideAreRecordedAsExpired(t *testing.T) {
	expired := func(r *fsmtest.Stand) (list []string) {
		for e := range fsmtest.DataOf(r.M.View()).ExpiredMonitors.Values() {
			list = append(list, fmt.Sprint(e.Identity, " ", e.Count))
		}
		return list
	}
	everything := &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING}
	r := fsmtest.NewIslands(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelConfirmed })
	r.Connect("both", "a").Start(everything)
	i := r.CutOff("n-west", false)
	fsmtest.Diff(t, "on the island", expired(i), []string{"both 1"})
	if !i.Connect("both", "b").ReportsGap(everything) || i.Connect("island", "c").ReportsGap(everything) {
		t.Error("only the client that came from the cluster has a gap")
	}
	r.Heal(i)
	fsmtest.Diff(t, "after healing", expired(r), []string{"both 1", "island 1"})
}
