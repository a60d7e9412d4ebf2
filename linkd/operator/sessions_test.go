package operator

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestClientOfAnUnreachableNodeIsNotAttached(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Settings: fsm.DefaultSettings()}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n3", Level: fsm.MaxLevel}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", LifeMs: 60_000}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n3", Nonce: "x"}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n3"}}}})
	list, err := New(Options{Replica: fixed{m}, Raft: with(new(fakeRaft))}).sessions(m.View(), new(apipb.SessionsRequest))
	if err != nil || list.Sessions[0].Attached || !list.Sessions[0].NodeUnreachable {
		t.Errorf("sessions %v, error %v", list, err)
	}
}
