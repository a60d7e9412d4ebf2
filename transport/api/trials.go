package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// RetryTrial lets a trial request again what its switch has refused or ended.
func (c *Client) RetryTrial(ctx context.Context, q *apipb.RetryTrialRequest) (*apipb.RetryTrialResponse, error) {
	return unary(ctx, c, request{op: "retry the trial", change: true}, retryTrialAt, q)
}

func retryTrialAt(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.RetryTrialRequest]) (*connect.Response[apipb.RetryTrialResponse], error) {
	trials, ok := node.(apipbconnect.TrialsClient)
	if !ok {
		return nil, connect.NewError(connect.CodeUnimplemented, errors.New("this client of a node cannot change trials"))
	}
	return trials.RetryTrial(ctx, q)
}
