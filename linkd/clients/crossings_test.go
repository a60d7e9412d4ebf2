package clients

import (
	"context"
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
func TestCrossingIsNoticedAfterTheCutHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFeatures(t, 1024)
		register := &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}}
		f.apply(register)
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: "n1"}}}})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var x Crossings
		go x.Watch(ctx, polled{machine: f.machine})
		crossed := func() bool {
			time.Sleep(2 * time.Second)
			synctest.Wait()
			_, _, _, ok := x.of("pbx", "1000")
			return ok
		}
		if crossed() {
			t.Fatal("there is a crossing before any cut")
		}
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n1"}}}})
		f.apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Back: []string{"n1"}}}})
		f.apply(register)
		if !crossed() {
			t.Error("there is no crossing after the cut")
		}
	})
}
