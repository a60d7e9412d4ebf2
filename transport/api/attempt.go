package api

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// electionPause is how long a client waits before it asks again for a leader.
const electionPause = 200 * time.Millisecond

// shortestRound is the time that a change needs for another round. A response that came after the deadline
// would turn "no leader" into an unknown outcome.
const shortestRound = time.Second

// request is one thing asked of the cluster: do is called for one endpoint after
// another until one of them settles it.
type request struct {
	op     string
	change bool // must not reach two nodes that might both do it
	stream bool // has no time limit of its own
	bulk   bool // may be costly: it gets the whole timeout, and is not repeated on another node
	do     func(context.Context, apipbconnect.OperatorClient) error
}

// ask tries the endpoints in order, follows the leader that a node names, and
// while no leader is known asks again until the time is over.
func (c *Client) ask(ctx context.Context, r request) error {
	limit, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	deadline, _ := limit.Deadline()
	for before := (*Error)(nil); ; {
		f := &Error{Op: r.op}
		done, err := c.round(ctx, limit, r, f)
		if !done {
			f.Kind = f.verdict()
		}
		switch {
		case f.Kind == ErrUnreachable && before != nil:
			return before // silence after "no leader" tells less than that did
		case f.Kind == ErrNoLeader && before != nil && !time.Now().Before(deadline):
			return before // the deadline has cut this round short, perhaps before it could test for TLS
		case done:
			return err
		case f.Kind != ErrNoLeader, r.change && time.Until(deadline) < shortestRound:
			return f
		}
		before = f
		select {
		case <-time.After(electionPause):
		case <-limit.Done():
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return f
		}
	}
}

// round asks each endpoint once. done says that the request is settled, one way
// or the other.
func (c *Client) round(ctx, limit context.Context, r request, f *Error) (done bool, err error) {
	own := c.order()
	queue := slices.Clone(own)
	share := c.timeout / time.Duration(len(queue))
	for asked := []endpoint(nil); len(queue) > 0; {
		e := queue[0]
		queue = queue[1:]
		if slices.Contains(asked, e) {
			continue
		}
		asked = append(asked, e)

		sent, err := c.one(ctx, limit, share, r, e)
		if err == nil {
			c.answered(e)
			return true, nil
		}
		if ctx.Err() != nil {
			return true, ctx.Err()
		}
		if !e.secure && !e.socket() && sent && !connect.IsWireError(err) && !errors.Is(err, context.DeadlineExceeded) && c.wantsTLS(limit, e) {
			if !slices.Contains(own, e) { // a socket has named the leader: its own node can serve the request later
				continue
			}
			f.Kind, f.Attempts = ErrDenied, append(f.Attempts, Attempt{Endpoint: e.addr, Err: errNoToken})
			return true, f // whoever speaks TLS has understood nothing
		}
		f.Attempts = append(f.Attempts, Attempt{Endpoint: e.addr, Err: err, secure: e.secure})
		if n, ok := leaderOf(err); ok {
			if to, err := parseEndpoint(n.LeaderAddress, e.secure); err == nil {
				queue = slices.Insert(queue, 0, to)
			}
			continue
		}
		switch {
		case connect.IsWireError(err) && !askNext(connect.CodeOf(err), r.change):
			f.Kind = kindOf(connect.CodeOf(err), r.change)
			return true, f
		case r.change && sent && !connect.IsWireError(err):
			f.Kind = ErrOutcomeUnknown
			return true, f
		case r.bulk && sent && (limit.Err() != nil || !connect.IsWireError(err) || connect.CodeOf(err) == connect.CodeDeadlineExceeded):
			f.Kind, f.advice = ErrFailed, "Nothing was changed. A large file may need a longer --timeout; the request is not repeated on other nodes"
			return true, f
		case limit.Err() != nil:
			f.Kind = f.verdict()
			return true, f
		}
	}
	return false, nil
}

// errNoToken is what a port that speaks TLS would say if it could.
var errNoToken = errors.New("remote access needs a token: run linkctl token create NAME on a node's host, and set LINKCTL_TOKEN")

// wantsTLS tells whether an endpoint that closed a plain connection speaks TLS.
func (c *Client) wantsTLS(ctx context.Context, e endpoint) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := c.dialer.DialContext(ctx, "tcp", e.addr)
	if err != nil {
		return false
	}
	name, _, _ := net.SplitHostPort(e.addr)
	probe := tls.Client(conn, &tls.Config{ServerName: name, InsecureSkipVerify: true}) // no request follows
	defer probe.Close()
	return probe.HandshakeContext(ctx) == nil
}

// one asks a single endpoint; sent tells whether the node may have got it.
func (c *Client) one(ctx, limit context.Context, share time.Duration, r request, e endpoint) (sent bool, err error) {
	switch {
	case r.stream:
	case r.change, r.bulk:
		ctx = limit
	default:
		// A frozen node must not use up the time of those after it.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(limit, share)
		defer cancel()
	}
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	err = r.do(ctx, c.operator(e))
	return connected.Load(), err
}

// askNext: the node did nothing, or can't; another one may.
func askNext(code connect.Code, change bool) bool {
	switch code {
	case connect.CodeUnavailable, connect.CodeUnimplemented:
		return true
	case connect.CodeDeadlineExceeded, connect.CodeCanceled:
		return !change
	}
	return false
}
