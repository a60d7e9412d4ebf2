package clients

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/internal/ledger"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/lib/connlimit"
)

// Conn is one client's connection. It has three goroutines: the reader (inbox.go), the writer (outbox.go)
// and the loop (loop.go), which calls the Dialect. Work that may block runs as a Task.
type Conn struct {
	Log   hclog.Logger
	Count *Count        // the listener's metrics
	Trace *trace.Source // the dialect records the client's messages here

	// The dialect sets these for its protocol.
	Idle         time.Duration // the client's silence that ends the connection; 0: none does
	Unasking     bool          // the protocol has no request to a client, so TCP keepalives replace heartbeats
	Resets       bool          // the connection is reset if this process dies
	ReplayMargin time.Duration // acknowledged events are replayed for this long: a reset may discard them

	// The dialect uses these within the loop.
	Peer    auth.Peer
	Switch  SwitchStatus
	Session Session
	Out     []byte // the output of the next Flush; only append to it
	Leaving bool   // the client may close the connection unread, so its position must not advance

	// These never change.
	l       *Listener
	nc      net.Conn
	dialect Dialect
	relayer Relayer // the dialect if it is a Relayer, or nil

	// Several goroutines use these, as each type describes.
	slot          slot
	access        access
	tasks         tasks
	in            inbox
	out           *outbox
	confirmations confirmations

	// Only the loop uses these.
	client   auth.Client // a change of its Identity ends a connection that has a session
	feed     feedReader
	replay   *replay // nil unless the ledger owes a replay; the feed waits for it
	batch    batch
	ledger   ledger.Ledger
	liveness liveness.State
	held     []heldResponse // in the order of Hold
	ended    error          // the first reason given to End, or nil
}

// The reasons why a connection ends. label maps them to the values of its metric.
var (
	ErrGone       = errors.New("closed by the client")
	ErrBad        = errors.New("bad input")
	ErrSlow       = errors.New("too slow")
	ErrSessionEnd = errors.New("the session ended")
	ErrStopped    = errors.New("the client stopped its session")
	ErrTimer      = errors.New("the session timer expired")
	ErrOffline    = errors.New("the node is not serving clients")
	errShutdown   = errors.New("the node is shutting down")
	errEvicted    = errors.New("evicted to admit another connection")
	ErrIdle       = errors.New("the client's idle timeout expired")
	errNoAnswer   = errors.New("heartbeats not answered")
	ErrSuperseded = errors.New("the session moved to another connection")
	errYielded    = errors.New("the client was asked to disconnect, and another connection has taken over its session")
)

func newConn(ctx context.Context, l *Listener, nc net.Conn) *Conn {
	addr := nc.RemoteAddr().String()
	c := &Conn{
		Log: l.log.With("peer", addr), Count: l.count, Trace: l.d.Trace.Client(l.said, l.place.Switch, addr),
		Peer: l.peerOf(nc), Switch: SwitchStatus{l: l}, l: l, nc: nc,
		slot:  slot{addr: addr, host: connlimit.Host(addr), evicted: make(chan struct{})},
		tasks: newTasks(ctx),
		in:    inbox{messages: make(chan any), opened: time.Now()},
		out:   newOutbox(nc, l.o.WriteTimeout, l.d.Backlog),
		feed:  feedReader{turn: turn{of: l.d.Turns}},
	}
	c.Session = Session{c: c, nonce: rand.Text(), monitors: newMonitors()}
	c.dialect = l.speak(c)
	c.relayer, _ = c.dialect.(Relayer)
	return c
}

// run serves the connection until it ends. Only its session's last proposals outlast the call.
func (c *Conn) run() {
	defer c.tasks.cancel()
	if err := c.handshake(); err != nil {
		c.tasks.stop()
		_ = c.nc.Close()
		c.Count.closed.WithLabelValues(label(err)).Inc()
		return
	}
	c.out.all.join(c.out)
	defer c.out.all.leave(c.out)
	if c.Unasking {
		enableKeepAlive(c.nc, c.l.o.Heartbeat, c.l.o.Misses)
	}
	if c.Resets {
		resetOnDeath(c.nc, true)
	}
	var workers sync.WaitGroup
	stop := make(chan struct{}) // closed when the loop has ended
	workers.Go(func() { c.in.run(c.nc, c.dialect, stop) })
	workers.Go(c.out.run)
	err := c.loop()
	close(stop)
	if c.Resets {
		resetOnDeath(c.nc, false)
	}
	c.Session.release(err)
	c.closeGracefully(err)
	at, _ := c.out.Delivered()
	_ = c.nc.Close()
	c.tasks.stop()
	workers.Wait()
	c.Session.leave(err, at)
	c.Count.closed.WithLabelValues(label(err)).Inc()
	level := hclog.Debug
	if c.Session.stream != nil {
		level = hclog.Info
	}
	c.Log.Log(level, "connection ended", "client", c.client.Name, "session", c.Session.ID, "reason", err)
}

// End ends the connection after the loop's present pass. The first reason counts.
func (c *Conn) End(why error) {
	if c.ended == nil {
		c.ended = why
	}
}

// View returns the node's present state, which may be ahead of the events that the client has received.
func (c *Conn) View() *fsm.State { return c.l.d.Replica.View() }

// WallMS is the cluster's wall time, in ms since the Unix epoch.
func (c *Conn) WallMS() int64 { return c.View().WallMS(c.l.d.Replica.NowMS()) }

// Bad counts input that is refused, and logs it once per peer and reason.
func (c *Conn) Bad(reason string, err error) {
	c.noteRejection("input refused: " + reason) // err may quote the input
	c.l.bad(c.slot.addr, reason, err)
}

// closeGracefully sends the reason and the remaining output, and waits for the client to close, all within
// closeLimit.
func (c *Conn) closeGracefully(err error) {
	if !errors.Is(err, ErrGone) && !errors.Is(err, ErrStopped) {
		c.dialect.Goodbye(err)
	}
	c.Flush()
	c.out.close()
	limit := time.Now().Add(closeLimit)
	_ = c.nc.SetDeadline(limit)
	timer := time.NewTimer(closeLimit)
	defer timer.Stop()
	select {
	case <-c.out.ended:
	case <-timer.C:
		return
	}
	if c.out.failure() != nil {
		return
	}
	if w, ok := c.nc.(interface{ CloseWrite() error }); ok && w.CloseWrite() == nil {
		c.in.discard(timer.C)
	}
}
