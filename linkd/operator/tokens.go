package operator

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// most is how many days a token may last.
const most = 3650

// applicationRole is the role of a token for an app_listener. It has no rights on this API.
const applicationRole = "application"

// Tokens implements the call of this name.
func (s *Service) Tokens(context.Context, *connect.Request[apipb.TokensRequest]) (*connect.Response[apipb.TokensResponse], error) {
	v := s.o.Replica.View()
	r := &apipb.TokensResponse{Applied: s.applied(v)}
	for t := range v.Tokens() {
		r.Tokens = append(r.Tokens, s.tokenInfo(t))
	}
	return connect.NewResponse(r), nil
}

func (s *Service) tokenInfo(t *fsm.Token) *apipb.TokenInfo {
	i := &apipb.TokenInfo{Name: t.Name, Role: word(roles, t.Role), State: "valid", MadeMs: t.MadeMs, EndsMs: t.EndsMs}
	if t.Application {
		i.Role = applicationRole
	}
	if t.Revoked {
		i.State = "revoked"
	} else if !fsm.Counts(t, time.Now().UnixMilli()) {
		i.State = "ended"
	} else if s.o.Secrets.Rotated(t) {
		i.State = "rotated"
	}
	return i
}

// CreateToken implements the call of this name.
func (s *Service) CreateToken(ctx context.Context, req *connect.Request[apipb.CreateTokenRequest]) (*connect.Response[apipb.CreateTokenResponse], error) {
	q := req.Msg
	role, _ := number(roles, q.Role, "role")
	application := q.Role == applicationRole
	if role == 0 && !application || q.Days == 0 || q.Days > most {
		return nil, connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("a token needs a role (reader, operator, admin or application) and 1 to %d days", most))
	}
	v := s.o.Replica.View()
	var pin []byte
	if !application { // an app_listener has a certificate of its own
		var err error
		if pin, err = s.o.Pin(); err != nil {
			return nil, api.Refused("%v", err)
		}
	}
	if old, ok := v.Token(q.Name); ok && s.o.Secrets.Rotated(old) { // its name is free
		if _, err := s.RevokeToken(ctx, connect.NewRequest(&apipb.RevokeTokenRequest{Name: q.Name})); err != nil {
			return nil, err
		}
	}
	token := api.NewToken(pin)
	hash := sha256.Sum256(token.Secret)
	put := &fsm.Token{Name: q.Name, Role: fsmpb.Role(role), Application: application, Hash: hash[:], Secrets: s.o.Secrets.ForNewToken(), EndsMs: time.Now().UnixMilli() + int64(q.Days)*(24*time.Hour).Milliseconds()}
	if err := s.commit(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: &fsmpb.PutToken{Token: put}}}); err != nil {
		return nil, err
	}
	put.MadeMs = time.Now().UnixMilli()
	return connect.NewResponse(&apipb.CreateTokenResponse{Token: token.String(), Info: s.tokenInfo(put)}), nil
}

// RevokeToken implements the call of this name.
func (s *Service) RevokeToken(ctx context.Context, req *connect.Request[apipb.RevokeTokenRequest]) (*connect.Response[apipb.RevokeTokenResponse], error) {
	if _, ok := s.o.Replica.View().Token(req.Msg.Name); !ok {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown token %q: see `linkctl token list`", req.Msg.Name))
	}
	if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: req.Msg.Name}}}); err != nil {
		return nil, connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return connect.NewResponse(&apipb.RevokeTokenResponse{Name: req.Msg.Name}), nil
}

// Actions implements the call of this name. Whoever follows hears of an action twice: when
// it begins, and how it ended.
func (s *Service) Actions(ctx context.Context, req *connect.Request[apipb.ActionsRequest], out *connect.ServerStream[apipb.ActionInfo]) error {
	q := req.Msg
	changed, v := s.o.Replica.Changed(), s.o.Replica.View()
	all := slices.Collect(v.ActionsAfter(q.After))
	if n := int(q.Last); n > 0 && len(all) > n {
		all = all[len(all)-n:]
	}
	at, open := q.After, []uint64(nil) // that have not ended yet
	for {
		for _, a := range all {
			if at = max(at, a.Id); a.Outcome == "" {
				open = append(open, a.Id)
			}
			if err := out.Send(&apipb.ActionInfo{Id: a.Id, TimeMs: a.TimeMs, Who: a.Who, From: a.From, Node: a.Node, What: a.What, Outcome: stored.Text(a.Outcome)}); err != nil {
				return err
			}
		}
		if !q.Follow {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
		changed, v = s.o.Replica.Changed(), s.o.Replica.View()
		all = nil
		open = slices.DeleteFunc(open, func(id uint64) bool {
			a, ok := v.Action(id)
			if ok && a.Outcome != "" {
				all = append(all, a)
			}
			return !ok || a.Outcome != ""
		})
		all = slices.AppendSeq(all, v.ActionsAfter(at))
	}
}
