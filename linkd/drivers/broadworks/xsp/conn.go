package xsp

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Goodbye bounds the last requests of a connection that is being closed.
const Goodbye = time.Second

// Conn is a connection to one XSP. It is safe for concurrent use.
type Conn struct {
	*driver.Base
	// Client sends a request at once. Later and Await give it its turn, and Observe takes its result.
	Client *xsi.Client
	Log    hclog.Logger

	o        Options
	created  time.Time
	password *password
	acks     *acks
	service  service
	silence  silence
	// started is true once the first requests have succeeded.
	started atomic.Bool
	// active is true while the connection is the cluster's active link.
	active atomic.Bool
	// anomalies counts the calls of CountAnomaly.
	anomalies atomic.Uint64
}

// New returns a connection that has sent nothing yet.
func New(o Options) (*Conn, error) {
	if o.Throttle == nil {
		o.Throttle = new(xsi.Throttle)
	}
	c := &Conn{Base: driver.NewBase(o.Limits), Log: o.Logger.With("link", o.Link), o: o, created: time.Now()}
	c.password = newPassword(o.User, o.Password)
	c.service.doubts = work.NewSignal()
	c.acks = newAcks(c)
	c.SetGate(c.acks.gate)

	options := c.clientOptions(o.Servers[o.Self])
	options.Trace, options.Throttle, options.Throttled = o.Trace, o.Throttle, c.logBackOff
	if o.Credentials == nil {
		options.Unauthorized = c.noteRejection
	}
	client, err := xsi.NewClient(options)
	if err != nil {
		c.End(err)
		c.Wait()
		return nil, fmt.Errorf("link %s: %w", o.Link, err)
	}
	c.Client = client
	return c, nil
}

// clientOptions are those of a client with the connection's credentials.
func (c *Conn) clientOptions(url string) xsi.Options {
	options := c.o.clientOptions(c.Context(), url)
	options.Credentials = c.o.Credentials
	if options.Credentials == nil {
		options.Credentials = c.password.credentials
	}
	return options
}

// Options returns those of the connection. The caller must not change them.
func (c *Conn) Options() *Options { return &c.o }

// Clone returns a new connection to the same XSP, with the present password and under other names.
func (c *Conn) Clone(names Names) (*Conn, error) {
	o := c.o
	o.Names = names
	o.Password, _ = c.password.state()
	return New(o)
}

// Start follows the connection's first successful request. It begins to serve the queue, and to watch for a
// rejected password and for a refusing XSP.
func (c *Conn) Start() {
	c.started.Store(true)
	c.Go(c.watchPassword)
	c.Go(c.ServeQueue)
	c.Go(c.watchService)
}

// SetActive notes whether the connection is the cluster's active link, which is given up later than a standby.
func (c *Conn) SetActive(active bool) { c.active.Store(active) }

// IsActive returns the value of the last SetActive.
func (c *Conn) IsActive() bool { return c.active.Load() }

// siblings returns this node's other open connections to the switch.
func (c *Conn) siblings() []*Conn {
	if c.o.Siblings == nil {
		return nil
	}
	return slices.DeleteFunc(c.o.Siblings(), func(other *Conn) bool { return other.Err() != nil })
}

// Commits waits for proof that the link's facts still take effect. A partitioned leader must not act on the
// server as if it had no successor.
func (c *Conn) Commits() bool {
	applied := make(chan bool, 1)
	c.WithEventLock(func() {
		if c.Sink == nil {
			applied <- false
			return
		}
		c.Emit(new(fsmpb.Fact))
		c.Sink.AfterApplied(func(ok bool) { applied <- ok })
	})
	select {
	case ok := <-applied:
		return ok
	case <-c.Done():
		return false
	}
}

// CountAnomaly counts something that was forgiven or skipped.
func (c *Conn) CountAnomaly(what string) {
	c.anomalies.Add(1)
	if c.o.CountAnomaly != nil {
		c.o.CountAnomaly(what)
	}
}

// Info adds what is known of the XSP to the line's.
func (c *Conn) Info() driver.Info {
	n := c.Base.Info()
	n.Edition, n.Unknown, n.Silent = c.o.Version, c.anomalies.Load(), c.silence.reported()
	return n
}

// Leave sends the queued acknowledgements and deletes some channels, so that the server delivers the
// unacknowledged events elsewhere. It does nothing if the connection has ended, and may be called once.
func (c *Conn) Leave(channels ...*Channel) {
	if c.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), Goodbye)
	defer cancel()
	c.acks.flush(ctx)
	for _, ch := range channels {
		if err := ch.Delete(ctx); err != nil && ctx.Err() == nil {
			c.Log.Debug("cannot delete an event channel", "channel", ch.ID(), "error", err)
		}
	}
}

// Close ends the connection, and waits for its goroutines.
func (c *Conn) Close() {
	c.End(driver.ErrClosed)
	c.Wait()
	c.Client.Close()
}
