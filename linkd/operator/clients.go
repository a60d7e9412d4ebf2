package operator

import (
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// The values of ClientInfo.State. docs/guides/linkctl.md defines them.
const (
	clientConnected = "connected"
	clientActive    = "active"
	clientRejected  = "rejected"
	clientFailing   = "failing"
	clientAway      = "away"
	clientIdle      = "idle"
	clientUnknown   = "unknown"
)

// ListClients implements the call of this name. It needs no leader.
func (s *Service) ListClients(ctx context.Context, req *connect.Request[apipb.ListClientsRequest]) (*connect.Response[apipb.ListClientsResponse], error) {
	r := &apipb.ListClientsResponse{Applied: s.applied(s.o.Replica.View()), Clients: s.ownClients(), TrialRequests: s.ownServiceUses()}
	if req.Msg.Local {
		return connect.NewResponse(r), nil
	}
	v := s.gatherClients(ctx, r)
	_, leader := s.o.Raft().LeaderWithID()
	r.Applied, r.Clients = s.applied(v), combineClients(v, string(leader), r.Clients, r.Unreachable)
	r.TrialRequests = combineServiceUses(r.TrialRequests)
	configured := clientsByName(v)
	for _, row := range r.Clients {
		if !hasClientBlock(row) {
			continue
		}
		for _, name := range configured[row.Name].GetTokens() {
			info := &apipb.TokenInfo{Name: name, State: "missing"}
			if t, _ := v.Token(name); t.GetApplication() {
				info = s.tokenInfo(t)
			}
			row.Tokens = append(row.Tokens, info)
		}
	}
	return connect.NewResponse(r), nil
}

// gatherClients adds the other nodes' rows. It returns a state that is as new as theirs if this node catches
// up in time, so that the list shows a change that was just made through another node.
func (s *Service) gatherClients(ctx context.Context, r *apipb.ListClientsResponse) *fsm.State {
	var newest uint64
	s.others(ctx, s.o.Replica.View(), func(ctx context.Context, id string, node apipbconnect.OperatorClient) func() {
		own := askForClients(ctx, node)
		return func() {
			if own == nil {
				r.Unreachable = append(r.Unreachable, id)
				return
			}
			r.Clients = append(r.Clients, own.Clients...)
			r.TrialRequests = append(r.TrialRequests, own.TrialRequests...)
			if !own.Applied.GetIsland() {
				newest = max(newest, own.Applied.GetIndex())
			}
		}
	})
	slices.Sort(r.Unreachable)
	soon, cancel := asking(ctx)
	defer cancel()
	_, _ = s.o.Replica.WaitFor(soon, func(v *fsm.State) bool { return v.Index() >= newest })
	return s.o.Replica.View()
}

// askForClients returns nil if a node is unreachable.
func askForClients(ctx context.Context, node apipbconnect.OperatorClient) *apipb.ListClientsResponse {
	service, ok := node.(apipbconnect.ClientsClient)
	if !ok {
		return nil
	}
	r, err := service.ListClients(ctx, connect.NewRequest(&apipb.ListClientsRequest{Local: true}))
	if err != nil {
		return nil
	}
	return r.Msg
}

// ownClients returns this node's observations.
func (s *Service) ownClients() (rows []*apipb.ClientInfo) {
	for c, r := range s.o.Activity.Reports() {
		row := &apipb.ClientInfo{
			Name: c.Name, Configured: c.Configured, Kind: string(c.Kind), State: clientState(c.Kind, r), Node: s.o.NodeID,
			Peer: r.Peer, Connections: uint32(r.Connections), Lag: r.Lag, SeenMs: r.Seen.UnixMilli(), Rejection: r.Rejection,
		}
		if !r.Rejected.IsZero() {
			row.RejectedMs = r.Rejected.UnixMilli()
		}
		rows = append(rows, row)
	}
	return rows
}

func clientState(kind activity.Kind, r activity.Report) string {
	switch {
	case r.Connections > 0:
		return clientConnected
	case r.Last == activity.Failed && kind == activity.Webhook:
		return clientFailing
	case r.Last == activity.Closed, time.Since(r.Seen) > activity.Recent:
		return clientIdle
	case r.Last == activity.Failed:
		return clientRejected
	}
	return clientActive
}

func clientsByName(v *fsm.State) map[string]*fsm.Client {
	all := make(map[string]*fsm.Client)
	for c := range v.Clients() {
		all[c.Name] = c
	}
	return all
}

func hasClientBlock(row *apipb.ClientInfo) bool {
	return row.Configured && row.Kind != string(activity.Webhook)
}

// ownUses returns this node's observations of clients.
func (s *Service) ownUses() (all []*apipb.ClientStatus) {
	for _, u := range s.o.Activity.Uses() {
		all = append(all, &apipb.ClientStatus{
			Name: u.Name, Configured: u.Configured, Kind: string(u.Kind), State: string(u.Presence), Node: s.o.NodeID, Listener: u.Listener, Proxied: u.Proxied,
		})
	}
	return all
}
