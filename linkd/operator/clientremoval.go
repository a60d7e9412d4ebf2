package operator

import (
	"context"
	"fmt"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// RemoveClient implements the call of this name. It revokes the client's tokens, which would otherwise get
// the rights of a later client with its name. They go first, so that an interrupted removal can be repeated.
func (s *Service) RemoveClient(ctx context.Context, req *connect.Request[apipb.RemoveClientRequest]) (*connect.Response[apipb.RemoveClientResponse], error) {
	if err := s.catchUp(ctx); err != nil {
		return nil, err
	}
	v, name := s.o.Replica.View(), req.Msg.Name
	c := clientsByName(v)[name]
	if c == nil {
		return nil, connect.NewError(connect.CodeNotFound, noSuchClient(v, name))
	}
	if p, _ := v.Plan(); p.GetSteps() > 0 {
		return nil, api.Refused("a configuration change is in progress: try again in a moment")
	}
	r := &apipb.RemoveClientResponse{Name: name, Warnings: removalWarnings(v, c)}
	var commands []*fsmpb.Command
	for _, token := range c.Tokens {
		if t, _ := v.Token(token); t.GetApplication() && !t.Revoked {
			r.RevokedTokens = append(r.RevokedTokens, token)
			commands = append(commands, &fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: token}}})
		}
	}
	if req.Msg.DryRun {
		return connect.NewResponse(r), nil
	}
	commands = append(commands, &fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: name}}})
	for _, command := range commands {
		if err := s.commit(ctx, command); err != nil {
			return nil, err
		}
	}
	return connect.NewResponse(r), nil
}

func noSuchClient(v *fsm.State, name string) error {
	if _, ok := v.Webhook(name); ok {
		return fmt.Errorf("%s is a webhook: remove its block from each node's configuration file", name)
	}
	return fmt.Errorf("unknown client %q: see `linkctl client list`", name)
}

// removalWarnings lists the effects of a removal beyond the client's own access.
func removalWarnings(v *fsm.State, c *fsm.Client) (all []string) {
	if slices.Contains(c.May, string(auth.MayArchive)) {
		all = append(all, "the removal deletes the backlog of its archive")
	}
	for d := range v.Devices("") {
		if slices.Contains(d.OwnerClients, c.Name) {
			return append(all, fmt.Sprintf("DNs such as %s have it in owner_clients, and may go out of service", d.Id))
		}
	}
	return all
}
