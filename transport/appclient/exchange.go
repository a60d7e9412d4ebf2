package appclient

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// connectTime bounds the wait for a TCP connection. One that comes later serves the next attempt.
	connectTime = time.Second
	// maxSilence is the wait for a node's next bytes. A stream has a heartbeat every second, and a dead
	// host closes no connection, so only silence reveals it.
	maxSilence = 2500 * time.Millisecond

	maxMessage = 256 << 20 // bytes of a response or an event
	maxProblem = 64 << 10
)

var errSilent = fmt.Errorf("no heartbeat or response: %w", os.ErrDeadlineExceeded)

// message is a request for any node.
type message struct {
	method string
	target string // the path and the query
	header http.Header
	body   []byte
	token  *string // of the present round
}

// newMessage adds the switch to a request for a path, which may have a query.
func (c *Client) newMessage(method, path string) (*message, error) {
	u, err := url.ParseRequestURI(path)
	if err != nil || !strings.HasPrefix(path, "/") {
		return nil, fmt.Errorf("%q is no path of the API, such as /v1/calls", path)
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("the query of %q: %w", path, err)
	}
	if c.config.Switch != "" && !query.Has("switch") {
		query.Set("switch", c.config.Switch)
	}
	u.RawQuery = query.Encode()
	return &message{method: method, target: u.RequestURI(), header: make(http.Header)}, nil
}

// exchange is one attempt on one node. It fails if the node stays silent while the client waits for it.
// Time that the caller spends between two reads does not count.
type exchange struct {
	ctx      context.Context
	cancel   context.CancelCauseFunc
	patience time.Duration
	watchdog *time.Timer

	// connections counts those on which the node may have received the request. The transport takes
	// another by itself if a kept one fails.
	connections atomic.Int32
	response    *http.Response // nil until send has received one
}

func newExchange(ctx context.Context, patience time.Duration) *exchange {
	x := &exchange{patience: patience}
	x.ctx, x.cancel = context.WithCancelCause(ctx)
	x.watchdog = time.AfterFunc(connectTime, func() { x.cancel(errSilent) })
	return x
}

// send returns nil if the response has status 200, whose body the caller then reads from x.
func (x *exchange) send(transport http.RoundTripper, node string, m *message) error {
	ctx := httptrace.WithClientTrace(x.ctx, &httptrace.ClientTrace{
		TLSHandshakeStart: func() { x.watchdog.Reset(x.patience) },
		GotConn: func(httptrace.GotConnInfo) {
			x.connections.Add(1)
			x.watchdog.Reset(x.patience)
		},
	})
	req, err := http.NewRequestWithContext(ctx, m.method, node+m.target, bytes.NewReader(m.body))
	if err != nil {
		return err
	}
	req.Header = m.header.Clone()
	if *m.token != "" {
		req.Header.Set("Authorization", "Bearer "+*m.token)
	}
	x.response, err = transport.RoundTrip(req)
	x.watchdog.Stop()
	switch {
	case err != nil:
		return x.explain(err)
	case x.response.StatusCode != http.StatusOK:
		return x.readProblem()
	}
	return nil
}

func (x *exchange) readProblem() *Problem {
	p := new(Problem)
	err := json.NewDecoder(io.LimitReader(x, maxProblem)).Decode(p)
	if err != nil || p.Code == "" {
		p = &Problem{Detail: "the response is not an app_listener's"}
	}
	p.Status = x.response.StatusCode
	seconds, _ := strconv.ParseUint(x.response.Header.Get("Retry-After"), 10, 16) // 0 if it is absent
	p.retryAfter = time.Duration(seconds) * time.Second
	return p
}

// Read reads the response's body.
func (x *exchange) Read(b []byte) (int, error) {
	x.watchdog.Reset(x.patience)
	n, err := x.response.Body.Read(b)
	x.watchdog.Stop()
	if err != nil && err != io.EOF {
		err = x.explain(err)
	}
	return n, err
}

// explain replaces the error of a cancelled exchange by the cause.
func (x *exchange) explain(err error) error {
	if x.ctx.Err() != nil {
		return context.Cause(x.ctx)
	}
	return err
}

func (x *exchange) close() {
	x.watchdog.Stop()
	if x.response != nil {
		_ = x.response.Body.Close() // nothing is lost
	}
	x.cancel(nil)
}
