package api

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

const backupsAdvice = "Backups need version 0.14 on the nodes. Until the upgrade, use linkctl export and linkctl apply"

// Backup calls fn for each part of a backup of one node's state.
func (c *Client) Backup(ctx context.Context, q *apipb.BackupRequest, fn func(*apipb.BackupPart) error) error {
	open := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.BackupRequest]) (*connect.ServerStreamForClient[apipb.BackupPart], error) {
		return node.(apipbconnect.BackupsClient).Backup(ctx, q)
	}
	return adviseUpgrade(stream(ctx, c, request{op: "back up the cluster"}, open, q, fn), backupsAdvice)
}

// Restore restores one part of a backup. Repeating it is harmless, so it goes on at another node if one fails.
func (c *Client) Restore(ctx context.Context, q *apipb.RestoreRequest) (*apipb.RestoreResponse, error) {
	send := func(node apipbconnect.OperatorClient, ctx context.Context, q *connect.Request[apipb.RestoreRequest]) (*connect.Response[apipb.RestoreResponse], error) {
		return node.(apipbconnect.BackupsClient).Restore(ctx, q)
	}
	r, err := unary(ctx, c, request{op: "restore the backup"}, send, q)
	return r, adviseUpgrade(err, backupsAdvice)
}

// adviseUpgrade explains the response of a node without this service, whose web UI receives the request.
func adviseUpgrade(err error, advice string) error {
	if e, ok := errors.AsType[*Error](err); ok && strings.Contains(e.Error(), http.StatusText(http.StatusMethodNotAllowed)) {
		e.Kind, e.advice = ErrFailed, advice
	}
	return err
}
