package daemon

import (
	"context"
	"net"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/daemon/dnscache"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// operatorClients connect to the operator APIs of the other nodes.
type operatorClients struct {
	tunnelled *http.Client // through the Raft port, which authenticates this node
}

func newOperatorClients(tunnel dnscache.Dialer) *operatorClients {
	tunnelled := api.Plain(func(ctx context.Context, _, address string) (net.Conn, error) { return tunnel(ctx, address) })
	if t, ok := tunnelled.Transport.(*http.Transport); ok { // requests would keep a dead connection in use
		t.HTTP2 = &http.HTTP2Config{SendPingTimeout: 2 * time.Second, PingTimeout: 4 * time.Second}
	}
	return &operatorClients{tunnelled: tunnelled}
}

func (o *operatorClients) client(n *fsm.Node) apipbconnect.OperatorClient {
	return api.NewNodeClient(o.tunnelled, "http://"+n.RaftAddress, connect.WithGRPC())
}

func (o *operatorClients) close() error {
	o.tunnelled.CloseIdleConnections()
	return nil
}
