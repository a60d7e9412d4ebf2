package operator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/connlimit"
)

// RenewToken implements the call of this name.
func (s *Service) RenewToken(ctx context.Context, req *connect.Request[apipb.RenewTokenRequest]) (*connect.Response[apipb.RenewTokenResponse], error) {
	q := req.Msg
	if q.Days == 0 || q.Days > most {
		return nil, connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("a token lasts 1 to %d days", most))
	}
	if err := s.catchUp(ctx); err != nil {
		return nil, err
	}
	v := s.o.Replica.View()
	t, ok := v.Token(q.Name)
	switch {
	case !ok:
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown token %q: see `linkctl token list`", q.Name))
	case s.o.Secrets.Rotated(t):
		return nil, api.Refused("token %s was invalidated by a secret rotation, and cannot be renewed: replace it with linkctl token create", t.Name)
	}
	renew := &fsmpb.RenewToken{Name: t.Name, Hash: t.Hash, EndsMs: time.Now().Add(time.Duration(q.Days) * 24 * time.Hour).UnixMilli()}
	if err := s.commit(ctx, &fsmpb.Command{Kind: &fsmpb.Command_RenewToken{RenewToken: renew}}); err != nil {
		return nil, err
	}
	info := s.tokenInfo(t)
	info.State, info.EndsMs = "valid", max(t.EndsMs, renew.EndsMs)
	return connect.NewResponse(&apipb.RenewTokenResponse{Info: info, Already: info.EndsMs == t.EndsMs}), nil
}

// commit proposes a command, and returns an error for the API.
func (s *Service) commit(ctx context.Context, c *fsmpb.Command) error {
	_, err := s.o.Log.Propose(ctx, c)
	if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
		return api.Refused("%s", refusal.Text) // its CSTA error code means nothing to an operator
	}
	if err != nil {
		return connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return nil
}

// rejectedTokens reports the invalid tokens that clients still present to this node.
func (s *Service) rejectedTokens(v *fsm.State) (all []*apipb.Finding) {
	for t := range v.Tokens() {
		use, used := s.o.Activity.RejectedUse(t)
		if !used {
			continue
		}
		report := func(within time.Duration, health, cause, remedy string) {
			if time.Since(use.At) <= within {
				all = append(all, finding.TokenRejected.New(health, t.Name, remedy, "rejects token %s from %s: %s", t.Name, connlimit.Host(use.Peer), cause))
			}
		}
		owner := auth.OwnerOfToken(v, nil, t.Name)
		replace := fmt.Sprintf("give its user a new one from linkctl token create --role %s %s", s.tokenInfo(t).Role, t.Name)
		switch {
		case t.Revoked && owner.Setup == nil: // the lockout is intended
			report(activity.Recent, finding.OK, "it is revoked", "stop the program that sends it")
		case t.Revoked:
			report(activity.Recent, finding.Degraded, "it is revoked", replace+", or run linkctl client remove "+owner.Name)
		case s.o.Secrets.Rotated(t):
			report(activity.TokenMemory, finding.Degraded, "a secret rotation has invalidated it", replace)
		case !fsm.Counts(t, time.Now().UnixMilli()):
			report(activity.TokenMemory, finding.Degraded, "it expired on "+time.UnixMilli(t.EndsMs).UTC().Format(time.DateOnly), status.Renewal(t))
		}
	}
	return all
}
