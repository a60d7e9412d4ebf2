package daemon

import (
	"context"
	"encoding/json"
	"net"

	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/raftnet"
)

// The requests that daemons send each other through the Raft port. Other releases use these names too.
const (
	methodSurvey    = "survey"     // see links.Manager.Surveyed
	methodSecrets   = "secrets"    // the secret values of relayed messages that a node has received
	methodProbeDisk = "probe-disk" // a node's diskhealth.Report
)

// operatorTunnel names the tunnel to a node's operator API. Any other tunnel has the name of a
// link, and no link can have this one.
const operatorTunnel = "operators' API"

// handlePeerRequests serves the requests and tunnels of the other nodes.
func handlePeerRequests(port *raftnet.Port, s *serving, disk *diskWatch, secrets *secret.Vault, operators *api.Inbox) {
	port.HandleTunnels(func(ctx context.Context, from, name string) (net.Conn, error) {
		if name == operatorTunnel {
			return operators.Connect(ctx, from)
		}
		return s.links().DialFor(ctx, from, name)
	})
	port.Handle(methodSurvey, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		return s.links().Surveyed(ctx, request)
	})
	port.Handle(methodSecrets, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		return secrets.Serve(request), nil
	})
	port.Handle(methodProbeDisk, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		return json.Marshal(disk.report(ctx))
	})
}
