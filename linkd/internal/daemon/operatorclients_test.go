package daemon

import (
	"context"
	"errors"
	"net"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

type olderNode struct {
	apipbconnect.UnimplementedOperatorHandler
}

func (olderNode) Status(context.Context, *connect.Request[apipb.StatusRequest]) (*connect.Response[apipb.StatusResponse], error) {
	return connect.NewResponse(&apipb.StatusResponse{}), nil
}

// A node of a release without the tunnel is queried at its API port, and no other node is.
func TestOlderNodesAreQueriedDirectly(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error)
	go func() { served <- api.Serve(ctx, l, olderNode{}, api.ServerConfig{}) }()
	o := newOperatorClients(func(context.Context, string) (net.Conn, error) { return nil, errors.New("no tunnel") })
	defer func() { o.close(); cancel(); <-served }()
	for level, direct := range map[uint32]bool{fsm.LevelOperators - 1: true, fsm.LevelOperators: false} {
		_, err := o.client(&fsm.Node{Level: level, ApiAddress: l.Addr().String(), RaftAddress: "n2:7400"}).Status(ctx, connect.NewRequest(&apipb.StatusRequest{}))
		if direct != (err == nil) {
			t.Errorf("level %d: %v", level, err)
		}
	}
}
