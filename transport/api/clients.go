package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// ListClients lists the clients of all nodes.
func (c *Client) ListClients(ctx context.Context, q *apipb.ListClientsRequest) (*apipb.ListClientsResponse, error) {
	return callClients(ctx, c, request{op: "list clients"}, apipbconnect.ClientsClient.ListClients, q)
}

// RemoveClient deletes a client block, and revokes its tokens.
func (c *Client) RemoveClient(ctx context.Context, q *apipb.RemoveClientRequest) (*apipb.RemoveClientResponse, error) {
	return callClients(ctx, c, request{op: "remove the client", change: !q.DryRun}, apipbconnect.ClientsClient.RemoveClient, q)
}

// RenewToken postpones a token's expiry. Repeating it is harmless.
func (c *Client) RenewToken(ctx context.Context, q *apipb.RenewTokenRequest) (*apipb.RenewTokenResponse, error) {
	return callClients(ctx, c, request{op: "renew the token", change: true}, apipbconnect.ClientsClient.RenewToken, q)
}

type clientsMethod[Q, R any] = func(apipbconnect.ClientsClient, context.Context, *connect.Request[Q]) (*connect.Response[R], error)

func callClients[Q, R any](ctx context.Context, c *Client, how request, method clientsMethod[Q, R], q *Q) (*R, error) {
	send := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[Q]) (*connect.Response[R], error) {
		return method(node.(apipbconnect.ClientsClient), ctx, q)
	}
	return unary(ctx, c, how, send, q)
}
