package ctl

import (
	"context"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

const dayMS = 86400_000

func (f *fake) ListClients(context.Context, *connect.Request[apipb.ListClientsRequest]) (*connect.Response[apipb.ListClientsResponse], error) {
	tokens := []*apipb.TokenInfo{{Name: "crm", Role: "application", State: "ended", MadeMs: now - 91*dayMS, EndsMs: now - dayMS}, {Name: "crm2", State: "missing"}}
	requests := []*apipb.ServiceUse{{
		Client: "spare", Switch: "pbx", Service: "MakeCall", Sent: 5, Rejected: 1, Altered: 2,
		Errors: []string{"securityViolation"}, Dropped: []string{"privateData"},
	}}
	return answer(&apipb.ListClientsResponse{Applied: f.applied(), TrialRequests: requests, Clients: []*apipb.ClientInfo{
		{Name: "crm", Configured: true, Kind: "application", State: "rejected", Node: "n2", SeenMs: now - 3000, RejectedMs: now - 3000, Rejection: "token crm expired", Tokens: tokens},
		{Name: "desk\x1b[2J", Kind: "csta", State: "connected", Node: "n1", Peer: "10.0.1.11:4711", Connections: 2, Lag: 7, SeenMs: now},
	}}, f.enter("ListClients"))
}

func (f *fake) RemoveClient(_ context.Context, q *connect.Request[apipb.RemoveClientRequest]) (*connect.Response[apipb.RemoveClientResponse], error) {
	return answer(&apipb.RemoveClientResponse{Name: q.Msg.Name, RevokedTokens: []string{q.Msg.Name}}, f.enter("RemoveClient"))
}

func (f *fake) RenewToken(_ context.Context, q *connect.Request[apipb.RenewTokenRequest]) (*connect.Response[apipb.RenewTokenResponse], error) {
	info := &apipb.TokenInfo{Name: q.Msg.Name, Role: "reader", State: "valid", MadeMs: now, EndsMs: now + int64(q.Msg.Days)*dayMS}
	return answer(&apipb.RenewTokenResponse{Info: info}, f.enter("RenewToken"))
}
