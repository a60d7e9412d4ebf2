package demo

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/holdline/holdline/linkd/operator/webui"
)

// fakeNode serves the web UI, and the responses that a test sets. Other requests get an empty response.
type fakeNode struct {
	*httptest.Server

	mu        sync.Mutex
	role      string
	responses map[string]response // by method; "*" overrides all
	requests  map[string]int      // by method
}

// response is an HTTP status with its JSON. The zero value never arrives.
type response struct {
	code int
	body string
}

func success(body string) response { return response{http.StatusOK, body} }

func failure(status int, code, message string) response {
	return response{status, fmt.Sprintf(`{"code": %q, "message": %q}`, code, message)}
}

// startFakeNode starts a node whose page may connect to the other addresses.
func startFakeNode(t *testing.T, status string, others ...string) *fakeNode {
	chromium(t)
	n := &fakeNode{role: "admin", responses: map[string]response{"Status": success(status)}, requests: map[string]int{}}
	mux := http.NewServeMux()
	files := webui.Handler("cluster.html", func() []string { return others })
	mux.Handle("/{$}", files)
	mux.Handle("/page/{file}", files)
	mux.Handle("/demo", http.StripPrefix("/demo", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/"
		webui.Handler("demo.html", func() []string { return nil }).ServeHTTP(w, r)
	})))
	mux.HandleFunc("/{service}/{method}", n.respond)
	n.Server = httptest.NewTLSServer(mux)
	t.Cleanup(func() {
		n.CloseClientConnections()
		n.Close()
	})
	return n
}

func (n *fakeNode) respond(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	w.Header().Set("Access-Control-Allow-Headers", "Authorization, *")
	w.Header().Set("Content-Type", "application/json")
	if r.Method == http.MethodOptions {
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice a client that leaves
	role, res := n.lookUp(r.PathValue("method"))
	if res.code == 0 {
		<-r.Context().Done()
		return
	}
	w.Header().Set("Holdline-Role", role)
	w.WriteHeader(res.code)
	fmt.Fprint(w, res.body)
}

func (n *fakeNode) lookUp(method string) (role string, r response) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.requests[method]++
	for _, key := range []string{"*", method} {
		if r, ok := n.responses[key]; ok {
			return n.role, r
		}
	}
	return n.role, success(`{"applied": {}}`)
}

func (n *fakeNode) set(method string, r response) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.responses[method] = r
}

func (n *fakeNode) unset(method string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.responses, method)
}

func (n *fakeNode) setRole(role string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.role = role
}

func (n *fakeNode) count(method string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.requests[method]
}

func (n *fakeNode) address() string { return n.Listener.Addr().String() }

// healthyStatus is the status of three voters. n2 has the given API address.
func healthyStatus(address string) string {
	return fmt.Sprintf(`{"applied": {"node": "n2", "index": "100"}, "leader": "n2", "verdict": {"condition": "ok", "headline": "Healthy"}, "members": [
		{"id": "n1", "voter": true, "state": "follower", "leader": "n2"},
		{"id": "n2", "voter": true, "state": "leader", "leader": "n2", "apiAddress": %q},
		{"id": "n3", "voter": true, "state": "follower", "leader": "n2"}]}`, address)
}
