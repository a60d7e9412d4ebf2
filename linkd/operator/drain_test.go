package operator

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// unwritable is a log that shows that a command was proposed.
type unwritable struct{ proposer.Log }

func (unwritable) Propose(context.Context, *fsmpb.Command) (fsm.Result, error) {
	return fsm.Result{}, errors.New("proposed")
}

// n1 leads, n2 is drained, and n3 varies.
func TestDrainNeedsALiveSuccessor(t *testing.T) {
	for _, tc := range []struct {
		n3, drain string
		refused   bool
	}{{"follows", "n1", false}, {"is dead", "n1", true}, {"has no contact with a leader", "n1", true}, {"is dead", "n3", false}} {
		m, apply := newMachine(t, 1)
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
		var members []raft.Server
		addresses := make(map[raft.ServerID]string)
		for _, id := range []raft.ServerID{"n1", "n2", "n3"} {
			members, addresses[id] = append(members, raft.Server{ID: id}), loopback.Address(t)
			apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: string(id), Level: fsm.MaxLevel, ApiAddress: addresses[id]}}}})
		}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
		apply(&fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: "n2", Drained: true}}})
		for id, address := range addresses {
			view := &fakeRaft{self: id, leader: "n1"}
			if id == "n3" && tc.n3 == "is dead" {
				continue
			} else if id == "n3" && tc.n3 == "has no contact with a leader" {
				view.leader = ""
			}
			l, err := net.Listen("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			serve(t, l, Options{NodeID: string(id), Replica: fixed{m}, Log: unwritable{}, Raft: with(view), Members: func() []raft.Server { return members }})
		}
		c, err := api.NewClient(api.ClientConfig{Endpoints: []string{addresses["n2"]}})
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.DrainMember(t.Context(), &apipb.DrainMemberRequest{Id: tc.drain})
		c.Close()
		if want := map[bool]string{true: "down or not ready: n3", false: "proposed"}[tc.refused]; !errors.Is(err, api.ErrRefused) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("drain %s while n3 %s: %v", tc.drain, tc.n3, err)
		}
	}
}
