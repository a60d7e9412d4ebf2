package operator

import (
	"context"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// DrainMember implements the call of this name. A leader that is drained hands over, and is
// waited for.
func (s *Service) DrainMember(ctx context.Context, req *connect.Request[apipb.DrainMemberRequest]) (*connect.Response[apipb.DrainMemberResponse], error) {
	leader, err := s.leader()
	if err != nil {
		return nil, err
	}
	if leader != nil {
		return leader.DrainMember(ctx, connect.NewRequest(req.Msg))
	}
	s.draining.Lock()
	defer s.draining.Unlock()
	v := s.o.Replica.View()
	r := &apipb.DrainMemberResponse{Id: req.Msg.Id, Leader: s.o.NodeID}
	known, ok := v.Node(r.Id)
	if !ok { // scripts rely on the exit status of a refusal
		return nil, connect.NewError(connect.CodeFailedPrecondition, unknownNode(v, r.Id).Unwrap())
	}
	r.Already = known.GetDrained() != req.Msg.Back
	if !r.Already && !req.Msg.Back {
		if err := s.checkSuccessor(ctx, v, r.Id); err != nil {
			return nil, err
		}
		if r.Id == s.o.NodeID {
			if _, err := s.awaitCover(ctx, "", req.Msg.ProgressMs); err != nil {
				return nil, err
			}
		}
	}
	if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: r.Id, Drained: !req.Msg.Back}}}); err != nil {
		return nil, connect.NewError(connect.CodeFailedPrecondition, err)
	}
	if r.Id == s.o.NodeID && !req.Msg.Back {
		if r.Leader, err = s.waitForOther(ctx); err != nil {
			return nil, err
		}
	}
	return connect.NewResponse(r), nil
}

// checkSuccessor fails unless a voter other than the given one could lead: it is not drained, and
// it is this node, which leads, or one that follows it now.
func (s *Service) checkSuccessor(ctx context.Context, v *fsm.State, but string) error {
	var candidates []*fsm.Node
	for _, m := range s.o.Members() {
		if n, ok := v.Node(string(m.ID)); ok && m.Suffrage == raft.Voter && n.Id != but && !n.Drained {
			if n.Id == s.o.NodeID {
				return nil
			}
			candidates = append(candidates, n)
		}
	}
	if len(candidates) == 0 {
		return api.Refused("no other voter could lead: undrain another node that is no witness, or add one")
	}
	ctx, cancel := asking(ctx)
	defer cancel()
	var down []string
	atOnce(slices.Values(candidates), func(n *fsm.Node) func() {
		r, err := s.o.Dial(n).Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
		return func() {
			if err != nil || !r.Msg.Ready || r.Msg.Leader != s.o.NodeID {
				down = append(down, n.Id)
			} else {
				cancel() // one is enough
			}
		}
	})
	if len(down) < len(candidates) {
		return nil
	}
	slices.Sort(down)
	return api.Refused("no other voter could lead (down or not ready: %s): start one, or undrain another node that is no witness", strings.Join(down, ", "))
}
