package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// NewNodeClient returns a client of one node that is also a client of its other services.
func NewNodeClient(c connect.HTTPClient, url string, opts ...connect.ClientOption) apipbconnect.OperatorClient {
	return struct {
		apipbconnect.OperatorClient
		apipbconnect.RecordsClient
		apipbconnect.BackupsClient
		apipbconnect.ClientsClient
		apipbconnect.ConfigurationClient
		apipbconnect.TrialsClient
	}{
		apipbconnect.NewOperatorClient(c, url, opts...), apipbconnect.NewRecordsClient(c, url, opts...), apipbconnect.NewBackupsClient(c, url, opts...),
		apipbconnect.NewClientsClient(c, url, opts...), apipbconnect.NewConfigurationClient(c, url, opts...), apipbconnect.NewTrialsClient(c, url, opts...),
	}
}

// EraseCallsAt sends the request to one node, whose client must come from NewNodeClient.
func EraseCallsAt(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.EraseCallsRequest]) (*connect.Response[apipb.EraseCallsResponse], error) {
	records, ok := node.(apipbconnect.RecordsClient)
	if !ok {
		return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this client of a node cannot erase calls"))
	}
	return records.EraseCalls(ctx, q)
}

// EraseCalls removes the ended calls of a number. Repeating it is harmless.
func (c *Client) EraseCalls(ctx context.Context, q *apipb.EraseCallsRequest) (*apipb.EraseCallsResponse, error) {
	return unary(ctx, c, request{op: "erase calls", change: true}, EraseCallsAt, q)
}
