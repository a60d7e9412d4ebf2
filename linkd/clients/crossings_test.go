package clients

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// polled is a replica that never signals a change, so that its watcher skips states.
type polled struct {
	Replica
	machine *fsm.Machine
}

func (p polled) View() *fsm.State         { return p.machine.View() }
func (p polled) Changed() <-chan struct{} { return nil }

// A node that catches up applies the start and the end of a cut together. The cut has ended its
// clients' sessions all the same.
func registerIsland() *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}}
}

// cutOffIsland watches a switch whose island's node has just been cut off. crossed waits for the watch.
func cutOffIsland(t *testing.T) (f *features, crossed func() bool) {
	f = newFeatures(t, 1024)
	f.apply(registerIsland())
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: "n1"}}}})
	var x Crossings
	go x.Watch(t.Context(), polled{machine: f.machine})
	crossed = func() bool {
		time.Sleep(2 * time.Second)
		synctest.Wait()
		_, _, _, ok := x.of("pbx", "1000")
		return ok
	}
	if crossed() {
		t.Fatal("there is a crossing before any cut")
	}
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n1"}}}})
	return f, crossed
}

func TestCrossingExpiresAfterTheIslandIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, crossed := cutOffIsland(t)
		if time.Sleep(2 * crossingLife); !crossed() {
			t.Fatal("the crossing has expired during the cut")
		}
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}})
		if !crossed() {
			t.Error("the island's clients would not be repaired")
		}
		if time.Sleep(crossingLife); crossed() {
			t.Error("the crossing does not expire")
		}
	})
}

func TestCrossingIsNoticedAfterTheCutHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, crossed := cutOffIsland(t)
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Back: []string{"n1"}}}})
		f.apply(registerIsland())
		if !crossed() {
			t.Error("there is no crossing after the cut")
		}
	})
}
