package drill

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// A short-lived token works on every node, outlives the node that created it, and ends with its parent.
// No node stores either secret.
func TestShortLivedTokenThroughAFailover(t *testing.T) {
	const client = "client \"crm\" {\ntokens = [\"crm\"]\nmay = [\"monitor\", \"delegate\"]\n}\n"
	onVirtualTime(t, SceneOptions{Apps: true, Extra: client, Agents: 10}, func(t *testing.T, s *stage) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		// send repeats a request while the node is unavailable, and returns the status and the response's token.
		send := func(n *Process, method, path, token, body string) (int, string) {
			for {
				request, _ := http.NewRequestWithContext(s.ctx, method, "http://"+n.App+path, strings.NewReader(body)) // the URL is valid
				request.Header.Set("Authorization", "Bearer "+token)
				response, err := s.Cluster.HTTP.Do(request)
				check(err)
				var created struct{ Token string }
				check(cmp.Or(json.NewDecoder(response.Body).Decode(&created), response.Body.Close()))
				if response.StatusCode != http.StatusServiceUnavailable {
					return response.StatusCode, created.Token
				}
				check(sleep(s.ctx, 100*time.Millisecond))
			}
		}
		var token string
		everywhere := func(when string, want int) {
			for _, n := range s.Cluster.Nodes {
				if !n.Running() {
					continue
				}
				if status, _ := send(n, http.MethodGet, "/v1/calls?dn=1001", token, ""); status != want {
					t.Errorf("%s: %s responds with %d, want %d", when, n.ID, status, want)
				}
			}
		}
		leader, err := s.Cluster.Leader(s.ctx)
		check(err)
		created, err := leader.operator.CreateToken(s.ctx, connect.NewRequest(&apipb.CreateTokenRequest{Name: "crm", Role: "application", Days: 1}))
		check(err)
		_, token = send(leader, http.MethodPost, "/v1/tokens", created.Msg.Token, `{"dn": "1001"}`)
		everywhere("at once", http.StatusOK)
		leader.Kill()
		everywhere("during the failover", http.StatusOK)
		s.restart(leader)
		everywhere("after the restart", http.StatusOK)

		parent, err := api.ParseToken(created.Msg.Token)
		check(err)
		signed, err := base64.RawURLEncoding.DecodeString(token[strings.Index(token, ".")+1:])
		check(err)
		names := 0
		check(filepath.WalkDir(s.o.Dir, func(file string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			data, err := os.ReadFile(file)
			for _, secret := range [][]byte{parent.Secret, []byte(created.Msg.Token), signed[:32], []byte(token)} {
				if bytes.Contains(data, secret) {
					t.Errorf("%s has a token's secret", file)
				}
			}
			if strings.HasPrefix(file, leader.Data+string(filepath.Separator)) {
				names += bytes.Count(data, []byte("delegate"))
			}
			return err
		}))
		if names == 0 {
			t.Error("the search did not read the Raft log")
		}

		_, err = leader.operator.RevokeToken(s.ctx, connect.NewRequest(&apipb.RevokeTokenRequest{Name: "crm"}))
		check(cmp.Or(err, sleep(s.ctx, 2*time.Second)))
		everywhere("after the revocation", http.StatusUnauthorized)
	})
}
