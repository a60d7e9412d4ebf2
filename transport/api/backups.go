package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Backup calls fn for each part of a backup of one node's state.
func (c *Client) Backup(ctx context.Context, q *apipb.BackupRequest, fn func(*apipb.BackupPart) error) error {
	open := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.BackupRequest]) (*connect.ServerStreamForClient[apipb.BackupPart], error) {
		return node.(apipbconnect.BackupsClient).Backup(ctx, q)
	}
	return stream(ctx, c, request{op: "back up the cluster"}, open, q, fn)
}

// Restore restores one part of a backup. Repeating it is harmless, so it goes on at another node if one fails.
func (c *Client) Restore(ctx context.Context, q *apipb.RestoreRequest) (*apipb.RestoreResponse, error) {
	send := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.RestoreRequest]) (*connect.Response[apipb.RestoreResponse], error) {
		return node.(apipbconnect.BackupsClient).Restore(ctx, q)
	}
	return unary(ctx, c, request{op: "restore the backup"}, send, q)
}
