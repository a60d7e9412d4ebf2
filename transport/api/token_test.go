package api_test

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestToken(t *testing.T) {
	for _, pin := range [][]byte{nil, []byte("sixteen bytes...")} {
		made := api.NewToken(pin)
		read, err := api.ParseToken(" " + made.String() + "\n")
		if err != nil || string(read.Secret) != string(made.Secret) || string(read.Pin) != string(pin) {
			t.Errorf("read %v, %v", read, err)
		}
	}
	for _, text := range []string{"", "hunter2", "holdline_", "holdline_AAAA", api.NewToken(nil).String()[9:]} {
		if _, err := api.ParseToken(text); err == nil || text != "" && strings.Contains(err.Error(), text[1:]) && len(text) > 9 {
			t.Errorf("%q: %v", text, err)
		}
	}
	_, err := api.NewClient(api.ClientConfig{Endpoints: []string{"http://n1"}, Token: api.NewToken(nil)})
	if err == nil || !strings.Contains(err.Error(), "is never sent without TLS") {
		t.Errorf("a token for plain HTTP: %v", err)
	}
}

// On each way the node knows who asks as far as that way tells.
func TestWays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	socket, err := api.Socket(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := api.Socket(path); err == nil || !strings.Contains(err.Error(), "another process") {
		t.Errorf("two listen on one socket: %v", err)
	}
	inbox := api.NewInbox()
	asked := make(chan api.Question, 9)
	addr, _ := serve(t, &node{transfer: func(context.Context) (*apipb.TransferLeaderResponse, error) {
		return new(apipb.TransferLeaderResponse), nil
	}}, api.ServerConfig{Ways: []net.Listener{socket, inbox}, Admit: func(ctx context.Context, q api.Question) (context.Context, error) {
		asked <- q
		if q.Node == "n9" {
			return nil, connect.NewError(connect.CodePermissionDenied, errors.New("not you"))
		}
		return ctx, nil
	}})
	ask := func(address string) (api.Question, error) {
		_, err := client(t, api.ClientConfig{Endpoints: []string{address}}).TransferLeader(t.Context(), &apipb.TransferLeaderRequest{})
		return <-asked, err
	}
	if q, err := ask(path); err != nil || !q.Host || !q.Secure || q.Method != "TransferLeader" {
		t.Errorf("through the socket: %+v, %v", q, err)
	}
	if q, err := ask(addr); err != nil || q.Host || q.Secure || q.Node != "" || q.Address == "" {
		t.Errorf("through the port: %+v, %v", q, err)
	}
	for node, want := range map[string]error{"n2": nil, "n9": api.ErrDenied} {
		relay, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			c, err := relay.Accept()
			if err != nil {
				return
			}
			far, err := inbox.Connect(t.Context(), node)
			if err == nil {
				go pass(c, far)
				pass(far, c)
			}
		}()
		if q, err := ask(relay.Addr().String()); !errors.Is(err, want) || q.Node != node || !q.Secure {
			t.Errorf("from %s: %+v, %v", node, q, err)
		}
		relay.Close()
	}
}

func pass(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	to.Close()
	from.Close()
}
