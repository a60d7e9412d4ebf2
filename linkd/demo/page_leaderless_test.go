package demo

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdline/holdline/linkd/access"
	"github.com/holdline/holdline/linkd/page"
)

// statelessStatus is the status of a voter whose data is a rejected copy.
const statelessStatus = `{"health": "no_leader", "applied": {"node": "n1"},
	"verdict": {"condition": "no_leader", "headline": "No leader", "cause": "The data is outdated."},
	"members": [{"id": "n1", "voter": true, "state": "waiting"}]}`

// fakeNode serves the web UI, and sends an operator the same status every time.
type fakeNode struct {
	*httptest.Server
	lacksTokens atomic.Bool
}

func startFakeNode(t *testing.T, status string, others ...string) *fakeNode {
	n := new(fakeNode)
	mux := http.NewServeMux()
	files := page.Handler("cluster.html", func() []string { return others })
	mux.Handle("/{$}", files)
	mux.Handle("/page/{file}", files)
	mux.HandleFunc("/{service}/{method}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("Access-Control-Allow-Headers", "*")
		w.Header().Set("Holdline-Role", "admin")
		switch {
		case r.Method == http.MethodOptions:
		case n.lacksTokens.Load():
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"message": %q}`, access.TokensNotLoaded)
		case r.PathValue("method") == "Status":
			fmt.Fprint(w, status)
		default:
			fmt.Fprint(w, `{"applied": {}}`)
		}
	})
	n.Server = httptest.NewTLSServer(mux)
	t.Cleanup(n.Close)
	return n
}

func TestPage_WithoutAStateNamesTheCause(t *testing.T) {
	chromium(t)
	n := startFakeNode(t, statelessStatus)
	b := openBrowser(t)
	b.open(n.URL)
	b.until(`view.innerText.includes("No leader")`)
	const want = "No leader\n\nThe data is outdated.\n\nOld counts, because n1 has not loaded the cluster's state: 0 active calls"
	if text := b.eval("view.innerText"); !strings.HasPrefix(text, want) || b.eval(`view.querySelector("button")`) != "null" {
		t.Errorf("the overview is %q", text)
	}
	for view, loaded := range map[string]string{"calls": "No active calls", "clients": "No client sessions", "node/n1": "Node n1"} {
		b.eval(fmt.Sprintf("location.hash = %q", view))
		b.until(fmt.Sprintf("view.innerText.includes(%q)", loaded))
		if text := b.eval("view.innerText"); !strings.HasPrefix(text, "No leader: n1 has not loaded the cluster's state") {
			t.Errorf("%s is %q", view, text)
		}
	}
}

func TestPage_LeavesANodeThatCannotCheckTokens(t *testing.T) {
	chromium(t)
	edge := startFakeNode(t, statelessStatus)
	address := edge.Listener.Addr().String()
	voter := startFakeNode(t, fmt.Sprintf(`{"applied": {}, "verdict": {"headline": "Healthy"}, "members": [{"id": "e1", "state": "follower", "apiAddress": %q}]}`, address), address)
	b := openBrowser(t)
	b.open(voter.URL)
	b.until(`view.innerText.includes("Healthy")`)
	b.eval(fmt.Sprintf(`sessionStorage.setItem("token", "holdline_%s")`, strings.Repeat("A", 43)))

	voter.lacksTokens.Store(true)
	b.until(`who.open || view.innerText.includes("The data is outdated.")`)
	edge.lacksTokens.Store(true)
	b.until(`who.open || trouble.innerText.includes("linkctl status")`)
	if b.eval("who.open") == "true" || b.eval("view.innerText") != "" {
		t.Errorf("the page shows %q", b.eval("document.body.innerText"))
	}
}
