package admin_test

import (
	"errors"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// A cluster that is begun anew gives no ID that the lost nodes may have given, and tells nobody
// that he has heard all.
func TestRecover(t *testing.T) {
	r := fsmtest.NewStand(t)
	for _, id := range []string{"n1", "n2", "n3"} {
		r.Node(id, "b")
	}
	before, last := r.M.View().Counters(), r.M.View().Feed().Last()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n2"}}})
	v := r.M.View()
	if n := v.Counters(); n.Call < before.Call+admin.RecoveryIDStep || n.Xref < before.Xref+admin.RecoveryIDStep || n.Session < before.Session+admin.RecoveryIDStep || n.Epoch < before.Epoch+admin.RecoveryIDStep {
		t.Errorf("IDs go on from %v", n)
	}
	for n := range v.Nodes() {
		if n.Id != "n2" {
			t.Errorf("node %s is still there", n.Id)
		}
	}
	if err := v.Feed().After(last, nil); !errors.Is(err, fsm.ErrCursorTooOld) {
		t.Errorf("who was told up to %v goes on from there: %v", last, err)
	}
	if err := v.Feed().After(v.Feed().Last(), nil); err != nil {
		t.Error(err)
	}
	fsmtest.CheckRestored(t, r.M)
}

// That a node is drained outlasts its process.
func TestDrainedNode(t *testing.T) {
	r := fsmtest.NewStand(t)
	drain := func(id string, on bool) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: id, Drained: on}}}
	}
	r.Refused(drain("n1", true), "operation", "objectNotKnown")
	r.Node("n1", "b1")
	r.Ok(drain("n1", true))
	r.Node("n1", "b2")
	if n, _ := r.M.View().Node("n1"); !n.Drained || n.BootId != "b2" {
		t.Errorf("after a restart: %v", n)
	}
	r.Ok(drain("n1", false))
	if n, _ := r.M.View().Node("n1"); n.Drained {
		t.Error("it is not put back")
	}
}

func TestRoleIsFixedForADisk(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	isEdgeAfter := func(disk string, edge bool) bool {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "e1", Disk: disk, Edge: edge}}}})
		return r.M.View().IsEdge("e1")
	}
	fsmtest.Diff(t, "roles", []bool{isEdgeAfter("a", false), isEdgeAfter("a", true), isEdgeAfter("b", true), isEdgeAfter("b", false)}, []bool{false, false, true, true})
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "s", Island: "e1"}}}}, "operation", "requestIncompatibleWithObject")
}
