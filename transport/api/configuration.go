package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Reload has the responding node read its configuration file again.
func (c *Client) Reload(ctx context.Context, q *apipb.ReloadRequest) (*apipb.ReloadResponse, error) {
	send := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.ReloadRequest]) (*connect.Response[apipb.ReloadResponse], error) {
		return node.(apipbconnect.ConfigurationClient).Reload(ctx, q)
	}
	return unary(ctx, c, request{op: "reload the configuration", change: true}, send, q)
}

// DiscoverAt sends the request to one node, whose client must come from NewNodeClient.
func DiscoverAt(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.DiscoverRequest]) (*connect.Response[apipb.DiscoverResponse], error) {
	configuration, ok := node.(apipbconnect.ConfigurationClient)
	if !ok {
		return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this client of a node cannot discover DNs"))
	}
	return configuration.Discover(ctx, q)
}

// Discover lists the phones and queues that a switch reports.
func (c *Client) Discover(ctx context.Context, q *apipb.DiscoverRequest) (*apipb.DiscoverResponse, error) {
	return unary(ctx, c, request{op: "list the phones and queues", bulk: true}, DiscoverAt, q)
}
