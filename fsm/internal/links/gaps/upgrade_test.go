package gaps_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// restartAfter begins a term after a time in which log time has stood still.
func (r site) restartAfter(ms int64) {
	r.Txn().Txn.FollowWallClock(r.Now)
	r.stop(1)
	wallMS := r.Now + ms
	r.Txn().Txn.FollowWallClock(wallMS)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: wallMS}}})
	r.Now = wallMS
}

func (r site) upgrade() {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: state.LevelGapList}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelGapList}}})
}

func TestStopForAnUpgradeIsAGapOfItsFullLength(t *testing.T) {
	for i, name := range []string{"before the claim", "after the claim", "before the last snapshots"} {
		t.Run(name, func(t *testing.T) {
			r := newSite(t, state.LevelGapList-1, withJournal()...)
			r.restartAfter(state.Hour)
			r.restartAfter(2000)
			steps := []func(){func() { r.Failover("A", "B") }, r.ready, r.resync}
			for _, step := range slices.Insert(steps, i, r.upgrade) {
				step()
			}
			r.want("-60..3602 failover 2 in 3-3")
		})
	}
}

func TestUpgradeWithoutALinkListsTheStopBeforeIt(t *testing.T) {
	r := newSite(t, state.LevelGapList-1)
	r.restartAfter(state.Hour)
	r.Down().Pass(300_000)
	r.upgrade()
	r.want("-60.. failover 0")
	r.reconnect()
	r.want("-60..3900 failover 2 in 2-2")
}

func TestUpgradeDuringACoveredFailoverListsNothing(t *testing.T) {
	r := newSite(t, state.LevelGapList-1, withJournal()...)
	r.Say("A: ConnectionCleared x/A")
	r.restartAfter(1000)
	r.upgrade()
	r.Stood("A", "B")
	r.resync()
	r.want("")
}

func TestUpgradeIgnoresAnEarlierStop(t *testing.T) {
	r := newSite(t, state.LevelGapList-1)
	r.restartAfter(state.Hour)
	r.reconnect()
	r.Pass(400_000)
	r.restartAfter(1000)
	r.upgrade()
	r.reconnect()
	r.want("3940..4001 failover 2 in 3-3")
}
