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
		synctest.Sleep(2 * time.Second)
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

// A node that catches up applies the start and the end of a cut together. The cut has ended its
// clients' sessions all the same.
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

func bootIsland(boot string) *fsmpb.Command {
	c := registerIsland()
	c.GetPutNode().Node.BootId = boot
	return c
}

// A node that starts without a Raft snapshot applies the whole log at once. A monitor can start on it before
// the watch has woken.
func TestCrossingIsNoticedByANodeThatHasJustStarted(t *testing.T) {
	cut := &fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n1"}}}}
	back := &fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Back: []string{"n1"}}}}
	for name, c := range map[string]struct {
		then []*fsmpb.Command
		want bool
	}{
		"the island's node restarts": {[]*fsmpb.Command{bootIsland("second")}, true},
		"it is cut off":              {[]*fsmpb.Command{cut}, true},
		"it has returned":            {[]*fsmpb.Command{cut, back}, true},
		"it has only started":        {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFeatures(t, 1024)
				var x Crossings
				go x.Watch(t.Context(), polled{machine: f.machine})
				synctest.Wait()
				f.apply(bootIsland("first"))
				f.apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
				f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: "n1"}}}})
				f.apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{
					Switch: "pbx", Identity: "client", Attach: &fsmpb.AttachSession{Node: "n1", Nonce: "1"},
				}}})
				for _, command := range c.then {
					f.apply(command)
				}
				if _, _, _, got := x.of("pbx", "1000"); got != c.want {
					t.Errorf("there is a crossing: %t, want %t", got, c.want)
				}
			})
		})
	}
}
