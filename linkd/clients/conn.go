package clients

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/ledger"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
	"github.com/holdline/holdline/linkd/internal/activity"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/holdline/holdline/transport/crowd"
)

// Conn is one client's connection. One goroutine reads, one writes, and one, the loop,
// owns everything below "The loop's".
type Conn struct {
	l       *Listener
	nc      net.Conn
	addr    string
	host    string // as crowd.Host tells them apart
	nonce   string // names this connection in the log
	dialect Dialect
	relayer Relayer // the dialect, if it is one
	Log     hclog.Logger
	Count   *Count        // of the listener
	Trace   *trace.Source // the dialect has it keep what the client says

	ctx     context.Context // ends with the connection
	cancel  context.CancelFunc
	evicted chan struct{}          // closed when the listener needs its place
	idle    atomic.Pointer[string] // who the client is, while it has asked for nothing; nil: it has, or is nobody yet
	tasks   sync.WaitGroup
	results chan func() // of tasks, for the loop
	refused atomic.Bool // the client is turned away
	out     *outbox

	confirmations confirmations

	// The loop's.
	Peer      Peer
	Idle      time.Duration // without a message of the client the connection ends; 0: never
	Unasking  bool          // the protocol has nothing to ask a client: its machine's TCP is asked in its place
	client    Client        // who that is
	since     uint64        // the entry that last changed the clients, when that was looked up
	stranger  bool          // it is one that isn't served
	admitted  bool          // it got an association
	Out       []byte        // what the client gets with the next flush: append to it
	Leaving   bool          // the client may close the connection unread: nothing counts as delivered
	Switch    SwitchStatus
	Session   Session
	kept      int    // octets of Out that the trace has
	told      []byte // events behind those, for the trace
	base      uint64 // octets flushed
	marks     []mark
	sent      int          // events since the last flush
	answers   int          // the same of answers that would come again on the next connection
	at        fsm.Position // records up to here were judged
	seq       uint64       // how many there were
	recountAt uint64       // the feed's total up to which the client is within QueueRecords
	replay    *replay      // told again before anything new
	due       []func(*fsm.State)
	held      []heldResponse
	parking   *parking // nil: it reads the feed itself
	ended     error    // why the loop has to end

	Resets       bool          // the connection is reset if this process dies
	ReplayMargin time.Duration // acknowledged events are replayed for this long: a reset may discard them

	fetched  *fsmpb.SecretRef // the secret that was last requested from another node
	fetching bool             // the feed waits for it

	turn turn

	listedAs     atomic.Pointer[activity.Client] // nil until its client is recognised
	closeListing func()                          // nil unless it is recorded as open
	ledger       ledger.Ledger
	in           inbox
	liveness     liveness.State
}

// Reasons why a connection ends, which are the labels of the counter too.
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
	ctx, cancel := context.WithCancel(ctx)
	c := &Conn{
		l: l, nc: nc, addr: nc.RemoteAddr().String(), nonce: rand.Text(),
		ctx: ctx, cancel: cancel, evicted: make(chan struct{}), results: make(chan func()), in: inbox{messages: make(chan any), opened: time.Now()},
		out: newOutbox(nc, l.o.WriteTimeout, l.d.Backlog), Peer: l.peerOf(nc), host: crowd.Host(nc.RemoteAddr().String()),
	}
	c.Log, c.Count, c.Trace = l.log.With("peer", c.addr), l.count, l.d.Trace.Client(l.said, l.place.Switch, c.addr)
	c.Switch.l, c.turn.of = l, l.d.Turns
	c.Session.c, c.Session.pending, c.Session.monitors = c, make(map[uint64]Request), newMonitors()
	c.dialect = l.speak(c)
	c.relayer, _ = c.dialect.(Relayer)
	return c
}

func (c *Conn) evict() { close(c.evicted) }

// established tells whether the client keeps its place: it has said something, and is served.
func (c *Conn) established() bool { return c.in.started.Load() && !c.refused.Load() }

// run serves the connection until it ends, and leaves nothing behind.
func (c *Conn) run() {
	defer c.cancel()
	if err := c.handshake(); err != nil {
		c.cancel()
		c.tasks.Wait()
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
	stop := make(chan struct{}) // the loop takes no more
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
	c.cancel()
	workers.Wait()
	c.tasks.Wait()
	c.Session.leave(err, at)
	c.Count.closed.WithLabelValues(label(err)).Inc()
	level := hclog.Debug
	if c.Session.stream != nil {
		level = hclog.Info
	}
	c.Log.Log(level, "connection ended", "client", c.client.Name, "session", c.Session.ID, "reason", err)
}

// End makes the connection end, once the loop is through with what it does.
func (c *Conn) End(why error) {
	if c.ended == nil {
		c.ended = why
	}
}

// Task does f apart from the loop, within a limit; what f returns is called by the loop.
func (c *Conn) Task(limit time.Duration, f func(ctx context.Context) func()) {
	c.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(c.ctx, limit)
		defer cancel()
		done := f(ctx)
		select {
		case c.results <- done:
		case <-c.ctx.Done():
		}
	})
}

// sessionTask is a Task that is seen through though the connection ends meanwhile: then undo gives
// back what it got.
func (c *Conn) sessionTask(f func(ctx context.Context) (done, undo func())) {
	ctx, cancel := c.l.d.Pressure.withTimeout(context.WithoutCancel(c.ctx), openLimit)
	stays := context.AfterFunc(c.ctx, func() {
		settling, _ := c.l.d.Pressure.withTimeout(ctx, cleanupLimit) // ends with ctx at the latest
		context.AfterFunc(settling, cancel)
	})
	c.l.tasks.Go(func() {
		defer cancel()
		defer stays()
		done, undo := f(ctx)
		select {
		case c.results <- done:
		case <-c.ctx.Done():
			undo()
		}
	})
}

// View is the node's present state. What the client is told may be behind it.
func (c *Conn) View() *fsm.State { return c.l.d.Replica.View() }

// WallMS is the cluster's wall time, in ms since the Unix epoch.
func (c *Conn) WallMS() int64 { return c.View().WallMS(c.l.d.Replica.NowMS()) }

// Bad counts input that is refused, and logs it once per peer and reason.
func (c *Conn) Bad(reason string, err error) {
	c.noteRejection("input refused: " + reason) // err may quote the input
	c.l.bad(c.addr, reason, err)
}

// closeGracefully says why, writes what waits, shuts the connection down and waits
// for the client to close, all within a second.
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
