package daemon_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// From elsewhere than its host a node with a secret answers nobody without a token, and a token
// is sent to nobody but the cluster's nodes.
func TestOperatorsFromElsewhere(t *testing.T) {
	t.Setenv(config.SecretVariable, secret.New())
	d := startNode(t)
	d.untilReady(t)
	token := func(role string) string {
		r, err := d.api.CreateToken(t.Context(), &apipb.CreateTokenRequest{Name: role, Role: role, Days: 1})
		if err != nil {
			t.Fatal(err)
		}
		return r.Token
	}
	reader, admin := token("reader"), token("admin")
	client := func(text string) *api.Client {
		conf := api.ClientConfig{Endpoints: []string{d.operators}, Timeout: 5 * time.Second}
		if text != "" {
			var err error
			if conf.Token, err = api.ParseToken(text); err != nil {
				t.Fatal(err)
			}
		}
		c, err := api.NewClient(conf)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	other := foreignToken(t)
	for who, c := range map[string]struct {
		token     string
		look, act error // nil: it is done
	}{
		"a stranger":            {"", api.ErrDenied, api.ErrDenied},
		"a reader":              {reader, nil, api.ErrDenied},
		"an admin":              {admin, nil, nil},
		"another cluster's own": {other, api.ErrUnreachable, api.ErrUnreachable},
	} {
		from := client(c.token)
		_, look := from.Calls(t.Context(), &apipb.CallsRequest{Read: &apipb.Read{Leader: true}})
		_, act := from.PutDevices(t.Context(), &apipb.PutDevicesRequest{Switch: "pbx", Devices: []*apipb.DeviceInfo{{Id: "7777"}}})
		if !errors.Is(look, c.look) || !errors.Is(act, c.act) {
			t.Errorf("%s looks: %v, acts: %v; want %v and %v", who, look, act, c.look, c.act)
		}
	}
	if _, err := client(other).Calls(t.Context(), new(apipb.CallsRequest)); err == nil || !strings.Contains(err.Error(), "from another cluster") {
		t.Errorf("a token of another cluster: %v", err)
	}

	if _, err := d.api.RevokeToken(t.Context(), &apipb.RevokeTokenRequest{Name: "admin"}); err != nil {
		t.Fatal(err)
	}
	if _, err := client(admin).Calls(t.Context(), new(apipb.CallsRequest)); !errors.Is(err, api.ErrDenied) {
		t.Errorf("a revoked token: %v", err)
	}
	// A refusal is committed in the background, after its response.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	committed := errors.New("committed")
	if err := d.api.Actions(ctx, &apipb.ActionsRequest{Follow: true}, func(a *apipb.ActionInfo) error {
		if a.Who == "reader" && a.What == "PutDevices" {
			return committed
		}
		return nil
	}); !errors.Is(err, committed) {
		t.Errorf("wait for the reader's refusal in the audit log: %v", err)
	}
	var kept []string
	if err := d.api.Actions(t.Context(), new(apipb.ActionsRequest), func(a *apipb.ActionInfo) error {
		kept = append(kept, a.Who+" "+a.What+": "+a.Outcome)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"admin PutDevices switch=pbx devices=7777: done", "reader PutDevices: refused: role"} {
		if !strings.Contains(strings.Join(kept, "\n"), want) {
			t.Errorf("%q isn't kept: %q", want, kept)
		}
	}
	if text := strings.Join(kept, "\n"); strings.Contains(text, reader[10:20]) || strings.Contains(text, admin[10:20]) {
		t.Error("a token is kept")
	}

	r, err := http.Post("http://"+d.operators+"/holdline.api.v1.Operator/Calls", "application/json", strings.NewReader("{}"))
	if err == nil { // net/http's own answer to those who don't speak TLS
		body, _ := io.ReadAll(r.Body)
		r.Body.Close()
		if r.StatusCode != http.StatusBadRequest || strings.Contains(string(body), "calls") {
			t.Errorf("curl hears %s: %s", r.Status, body)
		}
	}
	http.DefaultClient.CloseIdleConnections()
}

// The client verifies no key, as with curl --insecure, so only the node can reject the token.
func TestSecretRotationInvalidatesTokens(t *testing.T) {
	file, old, next := filepath.Join(t.TempDir(), "secret"), secret.New(), secret.New()
	write := func(lines ...string) {
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(old)
	d := startNodeWith(t, fmt.Sprintf("secret_file = %q", file))
	d.untilReady(t)
	create := func(name string) string {
		r, err := d.api.CreateToken(t.Context(), &apipb.CreateTokenRequest{Name: name, Role: "admin", Days: 1})
		if err != nil {
			t.Fatal(err)
		}
		return r.Token
	}
	curl := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer curl.CloseIdleConnections()
	responds := func(token string, want int) {
		t.Helper()
		q, _ := http.NewRequest(http.MethodPost, "https://"+d.operators+"/holdline.api.v1.Operator/Tokens", strings.NewReader("{}"))
		q.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
		r, err := curl.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		if r.Body.Close(); r.StatusCode != want {
			t.Errorf("%s, want %d", r.Status, want)
		}
	}
	ada := create("ada")
	write(next, old)
	bob := create("bob")
	responds(ada, http.StatusOK)
	write(next)
	responds(ada, http.StatusUnauthorized)
	responds(bob, http.StatusOK)
	if r, err := d.api.Tokens(t.Context(), new(apipb.TokensRequest)); err != nil || r.Tokens[0].State != "rotated" || r.Tokens[1].State != "valid" {
		t.Errorf("token list: %v, %v", r, err)
	}
	responds(create("ada"), http.StatusOK)
}

// foreignToken makes a token that another cluster's nodes would take.
func foreignToken(t *testing.T) string {
	certs, err := secret.ForOperators(secret.New())
	if err != nil {
		t.Fatal(err)
	}
	return api.NewToken(api.Pin(certs[0].Leaf)).String()
}
