package api_test

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// onSocket serves a node on a socket, and returns its path.
func onSocket(t *testing.T, n *node) string {
	path := filepath.Join(t.TempDir(), "s")
	socket, err := api.Socket(path)
	if err != nil {
		t.Fatal(err)
	}
	serve(t, n, api.ServerConfig{Ways: []net.Listener{socket}})
	return path
}

// leaderWithTLS returns the address of a node that accepts no plain connection.
func leaderWithTLS(t *testing.T) string {
	conf, err := api.ClientTLS(certs(t))
	if err != nil {
		t.Fatal(err)
	}
	addr, _ := serve(t, new(node), api.ServerConfig{TLS: always(conf)})
	return addr
}

func TestSocketWaitsForALeader(t *testing.T) {
	for name, refusal := range map[string]error{"not ready": api.LeaderNotReady("n1"), "referral": api.NotLeader("n1", leaderWithTLS(t))} {
		n := new(node)
		n.transfer = func(context.Context) (*apipb.TransferLeaderResponse, error) {
			if n.times() < 3 {
				return nil, refusal
			}
			return new(apipb.TransferLeaderResponse), nil
		}
		c := client(t, api.ClientConfig{Endpoints: []string{onSocket(t, n)}})
		if _, err := c.TransferLeader(t.Context(), new(apipb.TransferLeaderRequest)); err != nil || n.times() != 3 {
			t.Errorf("%s: %v after %d requests, want success after 3", name, err, n.times())
		}
	}
}

func TestLastingReferralBlamesNoToken(t *testing.T) {
	path := onSocket(t, &node{status: failsWith(api.NotLeader("n1", leaderWithTLS(t)))})
	_, err := client(t, api.ClientConfig{Endpoints: []string{path}, Timeout: expiring}).Status(t.Context(), new(apipb.StatusRequest))
	if !errors.Is(err, api.ErrNoLeader) || strings.Contains(err.Error(), "token") {
		t.Errorf("err = %v, want ErrNoLeader without a word of tokens", err)
	}
}
