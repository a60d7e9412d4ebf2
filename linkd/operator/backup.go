package operator

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/operator/backup"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func (s *Service) cluster() backup.Cluster {
	return backup.Cluster{State: s.o.Replica.View(), NowMS: time.Now().UnixMilli(), Secrets: s.o.Secrets}
}

// Backup implements the call of this name.
func (s *Service) Backup(ctx context.Context, req *connect.Request[apipb.BackupRequest], out *connect.ServerStream[apipb.BackupPart]) error {
	if !req.Msg.Stale {
		if err := s.catchUp(ctx); err != nil {
			return err
		}
	}
	from := s.cluster()
	v := from.State
	if v.ClusterID() == "" || v.Seeding() || v.Island() != nil {
		return connect.NewError(connect.CodeUnavailable, fmt.Errorf("node %s is starting or serves an island: use another node", s.o.NodeID))
	}
	if p, _ := v.Plan(); p.GetSteps() > 0 {
		return api.Refused("a configuration change is in progress: try again in a moment")
	}
	header := &apipb.BackupHeader{
		Level: v.Level(), ClusterId: v.ClusterID(), TimeMs: v.WallMS(v.TimeMS()), Calls: uint32(from.CountCalls()), Tokens: uint32(len(from.Tokens())),
		Configuration: string(provision.Of(v).Write()),
	}
	if err := out.Send(&apipb.BackupPart{Header: header}); err != nil {
		return err
	}
	for part := range from.Parts() {
		data, err := part.Encode()
		if err == nil {
			err = out.Send(&apipb.BackupPart{Data: data, Calls: uint32(part.Calls())})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Restore implements the call of this name.
func (s *Service) Restore(ctx context.Context, req *connect.Request[apipb.RestoreRequest]) (*connect.Response[apipb.RestoreResponse], error) {
	q := req.Msg
	v := s.o.Replica.View()
	if q.Level > v.Level() {
		return nil, api.Refused("the backup is of version 0.%d, and the cluster runs as 0.%d: upgrade all nodes first", q.Level, v.Level())
	}
	part, err := backup.ReadPart(q.Data)
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("the backup is damaged: %w", err))
	}
	r := new(apipb.RestoreResponse)
	part.Tokens, err = s.chooseTokens(q, part.Tokens, r)
	if err != nil {
		return nil, err
	}
	commands, err := part.Commands(cmp.Or(s.o.EntryBytes, setting.Of[config.Limits](nil).EntryBytes))
	if err != nil {
		return nil, api.Refused("%v", err)
	}
	if q.DryRun {
		return connect.NewResponse(r), nil
	}
	for _, c := range commands {
		if _, err := s.o.Log.Propose(ctx, c); err != nil {
			return nil, connect.NewError(connect.CodeFailedPrecondition, err)
		}
	}
	if err := s.catchUp(ctx); err != nil {
		return nil, err
	}
	r.Calls = uint32(part.CallsIn(s.o.Replica.View()))
	return connect.NewResponse(r), nil
}

// chooseTokens returns the tokens to store, bound to this cluster's secret, and lists each decision in r.
func (s *Service) chooseTokens(q *apipb.RestoreRequest, all []*fsm.Token, r *apipb.RestoreResponse) (chosen []*fsm.Token, err error) {
	into := s.cluster()
	for _, t := range all {
		action, note := backup.Skip, ""
		if !q.SkipTokens {
			action, note = into.Judge(t, q.ClusterId)
		}
		r.Tokens = append(r.Tokens, &apipb.RestoredToken{Name: t.Name, Action: string(action), Note: note})
		switch {
		case action == backup.Skip, action == backup.Keep:
			continue
		case action == backup.Rebind && !q.Rebind && !q.DryRun:
			return nil, api.Refused("token %s is of another cluster secret, and binding it to this one needs a confirmation", t.Name)
		case action == backup.Rebind, len(t.Secrets) == 0:
			t.Secrets = s.o.Secrets.ForNewToken()
		}
		chosen = append(chosen, t)
	}
	return chosen, nil
}
