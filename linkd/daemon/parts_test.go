package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// A node that has set its data aside must find its cluster, even if its file names none of the members.
func TestNextDaemonKnowsThePreviousMembers(t *testing.T) {
	kept := newHistory(hclog.NewNullLogger())
	member := loopback.Address(t)
	startAndStop(t, kept, member)
	if known := startAndStop(t, kept, loopback.Address(t)); !slices.Contains(known, member) {
		t.Errorf("the next daemon looks for its cluster at %v, but not at %s", known, member)
	}
}

// startAndStop runs a daemon with an empty data directory and an unreachable peer, and stops it at once.
// It returns the addresses at which the node looks for its cluster.
func startAndStop(t *testing.T, kept *history, peer string) []string {
	t.Helper()
	dir := t.TempDir()
	c, err := config.Parse("linkd.hcl", fmt.Appendf(nil, `
node {
  id          = "n1"
  data_dir    = %q
  api_socket  = %q
  raft_listen = %[3]q
  api_listen  = "127.0.0.1:0"
  http_listen = "127.0.0.1:0"
}
cluster {
  peer "n1" { address = %[3]q }
  peer "n2" { address = %q }
  peer "n3" { address = %q }
}
`, dir, filepath.Join(dir, "sock"), loopback.Address(t), peer, loopback.Address(t)))
	if err != nil {
		t.Fatal(err)
	}
	h := host.System()
	h.Dial = func(context.Context, string) (net.Conn, error) { return nil, net.ErrClosed }
	ctx, stop := context.WithCancel(t.Context())
	stop()
	d, err := newDaemon(ctx, newEnvironment(Options{Host: h, Config: c, Logger: hclog.NewNullLogger()}), kept, func() {})
	if err != nil {
		t.Fatal(err)
	}
	known := d.node.Others()
	if err := d.run(ctx); err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	return known
}
