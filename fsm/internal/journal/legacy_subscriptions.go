package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// deleteUnsubscribed deletes the queues and journals that no node subscribes to. It applies below
// LevelLastingJournals.
func (t *Journals) deleteUnsubscribed(all []*fsmpb.Subscription) {
	for _, w := range slices.Collect(t.Webhooks.Values()) {
		if !subscribesTo(all, w) {
			t.tables.Webhooks.Delete(w.Name)
		}
	}
	for _, j := range slices.Collect(t.Journals.Values()) {
		if !slices.ContainsFunc(all, func(x *fsmpb.Subscription) bool { return x.Switch == j.Switch }) && !t.keptForCluster(j) {
			t.close(j)
		}
	}
}

// keptForCluster reports whether this is an island that must keep a journal, whatever its node subscribes to.
func (t *Journals) keptForCluster(j *fsmpb.Journal) bool {
	return t.Island != nil && t.Level >= state.LevelIslandRecords && t.Switches.At(j.Switch).GetIsland() == t.Island.Node
}
