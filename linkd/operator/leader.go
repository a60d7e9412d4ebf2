package operator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// TransferLeader implements the call of this name.
func (s *Service) TransferLeader(ctx context.Context, req *connect.Request[apipb.TransferLeaderRequest]) (*connect.Response[apipb.TransferLeaderResponse], error) {
	leader, err := s.leader()
	if err != nil {
		return nil, err
	}
	if leader != nil {
		return leader.TransferLeader(ctx, connect.NewRequest(req.Msg))
	}
	to := req.Msg.To
	if to == s.o.NodeID {
		return connect.NewResponse(&apipb.TransferLeaderResponse{From: to, To: to, Already: true}), nil
	}
	if n, _ := s.o.Replica.View().Node(to); n.GetDrained() {
		return nil, s.refuseDrained(ctx, n)
	}
	if to != "" {
		if _, err := s.voter(to); err != nil {
			return nil, err
		}
	}
	successors, err := s.successors(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(successors, to) { // the last resort
		successors = append(successors, to)
	}
	for _, successor := range successors {
		err = s.transfer(successor)
		if err == nil {
			break
		}
	}
	if err != nil {
		return nil, connect.NewError(connect.CodeAborted, fmt.Errorf("transfer leadership: %w; try again", err))
	}
	id, err := s.waitForOther(ctx)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&apipb.TransferLeaderResponse{From: s.o.NodeID, To: id}), nil
}

// refuseDrained explains why a drained node cannot lead. Only the node knows whether it is a witness, for
// which its finding has no remedy.
func (s *Service) refuseDrained(ctx context.Context, n *fsm.Node) error {
	ctx, cancel := asking(ctx)
	defer cancel()
	r, err := s.o.Dial(n).Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	if err != nil {
		return api.Refused("node %s is drained, and does not respond: choose another voter", n.Id)
	}
	for _, f := range status.MemberOf(r.Msg, n.Id).Findings {
		if finding.NodeDrained.Matches(f) && f.Todo == "" {
			return api.Refused("node %s is a witness, which does not lead: choose another voter", n.Id)
		}
	}
	return api.Refused("node %s is drained and would not keep leadership: run `linkctl members undrain %[1]s` first", n.Id)
}

// successors returns the best successors for a transfer. Unless it is forced, it waits for their standbys.
func (s *Service) successors(ctx context.Context, q *apipb.TransferLeaderRequest) ([]string, error) {
	switch {
	case !q.Force:
		return s.awaitCover(ctx, q.To, q.ProgressMs)
	case q.To != "":
		return []string{q.To}, nil
	}
	best, _ := s.layout(ctx).Successors()
	return best, nil
}

// transfer passes leadership to a voter, or to any if id is empty.
func (s *Service) transfer(id string) error {
	if id == "" {
		return s.o.Raft().LeadershipTransfer().Error()
	}
	address, err := s.voter(id)
	if err != nil {
		return err
	}
	return s.o.Raft().LeadershipTransferToServer(raft.ServerID(id), address).Error()
}

func (s *Service) voter(id string) (raft.ServerAddress, error) {
	for _, server := range s.o.Members() {
		if string(server.ID) == id && server.Suffrage == raft.Voter {
			return server.Address, nil
		}
	}
	return "", connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("node %q is not a voter of this cluster: see `linkctl members`", id))
}

func (s *Service) waitForOther(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, ask)
	defer cancel()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, id := s.o.Raft().LeaderWithID(); id != "" && string(id) != s.o.NodeID {
			return string(id), nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return "", connect.NewError(connect.CodeDeadlineExceeded, errors.New("this node gave up leadership, but no new leader is known yet: see `linkctl status`"))
		}
	}
}
