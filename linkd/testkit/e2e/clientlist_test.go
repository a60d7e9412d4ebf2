package e2e

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
)

func TestClientsOfAllNodesAreListedRenewedAndRemoved(t *testing.T) {
	inTurn(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Apps: true, Edge: true, Applications: []uint32{24}})
		token := r.operate(t, 0, "holdline_", "client", "add", "crm", "--token")
		time.Sleep(5 * time.Second) // the model clients connect
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.leader.App+"/v1/events", nil)
		req.Header.Set("Authorization", "Bearer "+token)
		stream, err := r.Cluster.HTTP.Transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Body.Close()

		r.operate(t, 0, "is unchanged", "token", "renew", "crm", "--days", "1")
		r.operate(t, 0, "is renewed until 2001", "token", "renew", "crm", "--days", "500")
		r.operate(t, 2, "needs confirmation", "client", "remove", "crm")
		r.operate(t, 0, "would be revoked", "client", "remove", "crm", "--dry-run")
		r.operate(t, 0, "streams 1", "status")
		list := r.operate(t, 0, "", "client", "list")
		for _, row := range []string{`crm +application +connected +` + r.leader.ID + ` .* 2001-`, `csta +connected +e1`, `cisco +connected +n\d`} {
			if !regexp.MustCompile(row).MatchString(list) {
				t.Errorf("no row matches %s in\n%s", row, list)
			}
		}

		r.operate(t, 0, "token crm is revoked", "client", "remove", "crm", "--yes")
		_, _ = io.Copy(io.Discard, stream.Body) // the node ends it
		r.operate(t, 6, "refused for safety: token crm is revoked", "token", "renew", "crm")
		r.operate(t, 1, "unknown client", "client", "remove", "crm", "--yes")
		if list := r.operate(t, 0, "cisco", "client", "list"); strings.Contains(list, "crm") {
			t.Errorf("the removed client is listed:\n%s", list)
		}
	})
}
