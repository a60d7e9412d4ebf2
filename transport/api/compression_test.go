package api_test

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// encodingEcho responds with the encodings that a request accepts.
type encodingEcho struct {
	*node
	apipbconnect.UnimplementedBackupsHandler
}

func (encodingEcho) Backup(_ context.Context, q *connect.Request[apipb.BackupRequest], out *connect.ServerStream[apipb.BackupPart]) error {
	return out.Send(&apipb.BackupPart{Data: []byte(q.Header().Get("Connect-Accept-Encoding"))})
}

func (encodingEcho) Restore(_ context.Context, q *connect.Request[apipb.RestoreRequest]) (*connect.Response[apipb.RestoreResponse], error) {
	return connect.NewResponse(&apipb.RestoreResponse{Tokens: []*apipb.RestoredToken{{Note: q.Header().Get("Accept-Encoding")}}}), nil
}

func TestResponsesAreCompressedOnlyOnTheNetwork(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	socket, err := api.Socket(path)
	if err != nil {
		t.Fatal(err)
	}
	addr, _ := serve(t, encodingEcho{node: new(node)}, api.ServerConfig{Ways: []net.Listener{socket}})
	for endpoint, want := range map[string]bool{addr: true, path: false} {
		c := client(t, api.ClientConfig{Endpoints: []string{endpoint}})
		var stream string
		err := c.Backup(t.Context(), new(apipb.BackupRequest), func(p *apipb.BackupPart) error { stream = string(p.Data); return nil })
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Restore(t.Context(), new(apipb.RestoreRequest))
		if err != nil {
			t.Fatal(err)
		}
		if unary := r.Tokens[0].Note; strings.Contains(stream, "gzip") != want || strings.Contains(unary, "gzip") != want {
			t.Errorf("%s: a stream accepts %q and a request %q; want gzip: %t", endpoint, stream, unary, want)
		}
	}
}
