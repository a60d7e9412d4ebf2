package appclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
)

// node is a fake node's behaviour. It receives the number of its earlier requests.
type node func(w http.ResponseWriter, r *http.Request, earlier int)

// Two hosts accept no connection.
const (
	refusing = "refusing"
	absent   = "absent"
)

// cluster connects a client to fake nodes through pipes, so it works on virtual time.
type cluster struct {
	*Client
	t     *testing.T
	began time.Time
	conns chan net.Conn

	mu       sync.Mutex
	requests []string // as "TIME HOST"
	headers  []http.Header
}

// newCluster serves nodes by their host names, which the client tries in the given order.
func newCluster(t *testing.T, nodes map[string]node, order ...string) *cluster {
	c := &cluster{t: t, began: time.Now(), conns: make(chan net.Conn)}
	config := Config{Token: "secret\n"}
	for _, host := range order {
		config.URLs = append(config.URLs, "http://"+host+"/")
	}
	var err error
	if c.Client, err = New(config); err != nil {
		t.Fatal(err)
	}
	c.transport.DialContext = c.dial
	counts := make(map[string]int)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice a closed connection
		c.mu.Lock()
		earlier := counts[r.Host]
		counts[r.Host]++
		c.requests, c.headers = append(c.requests, fmt.Sprint(time.Since(c.began), " ", r.Host)), append(c.headers, r.Header)
		c.mu.Unlock()
		nodes[r.Host](w, r, earlier)
	})}
	go func() { _ = server.Serve(&listener{conns: c.conns, closed: make(chan struct{})}) }()
	t.Cleanup(func() {
		c.Close()
		_ = server.Close()
	})
	return c
}

func (c *cluster) dial(_ context.Context, _, address string) (net.Conn, error) {
	switch address {
	case refusing + ":80":
		return nil, errors.New("connection refused")
	case absent + ":80":
		<-c.t.Context().Done()
		return nil, errors.New("no route to host")
	}
	near, far := net.Pipe()
	c.conns <- far
	return near, nil
}

func (c *cluster) wantRequests(want ...string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(c.requests, want) {
		c.t.Errorf("requests %q, want %q", c.requests, want)
	}
}

// sent returns a header's value in each request.
func (c *cluster) sent(name string) (values []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.headers {
		values = append(values, h.Get(name))
	}
	return values
}

type listener struct {
	net.Listener
	conns  chan net.Conn
	closed chan struct{}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	close(l.closed)
	return nil
}

func responds(status int, body string) node {
	return func(w http.ResponseWriter, _ *http.Request, _ int) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func problem(status int, code string) node {
	return responds(status, fmt.Sprintf(`{"code": %q}`, code))
}

func frozen(_ http.ResponseWriter, r *http.Request, _ int) { <-r.Context().Done() }

func crashes(http.ResponseWriter, *http.Request, int) { panic(http.ErrAbortHandler) }

// inTurn has each behaviour once, and then stays with the last.
func inTurn(nodes ...node) node {
	return func(w http.ResponseWriter, r *http.Request, earlier int) {
		nodes[min(earlier, len(nodes)-1)](w, r, earlier)
	}
}
