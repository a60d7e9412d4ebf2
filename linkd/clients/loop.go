package clients

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

// loop serves the client, and returns why the connection ends. Each pass reads the feed, runs the duties,
// flushes the output, and then waits for anything that needs another pass.
func (c *Conn) loop() error {
	c.startAtEnd(c.View())
	c.recognise()
	c.dialect.Begin()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer c.feed.unpark(c.l.dispatcher)
	defer c.Session.applyFor(0)
	for {
		changed, role, pressure := c.l.d.Replica.Changed(), c.l.d.Role.Changed(), c.l.d.Pressure.Changed()
		seen := c.l.termsOf(c.View())
		c.readFeed()
		c.runDuties(time.Now())
		c.Flush()
		if c.ended != nil {
			return c.ended
		}
		timer.Reset(c.untilNextDuty())
		in := c.in.messages
		if c.Session.busy() {
			in = nil
		}
		select {
		case m, ok := <-in:
			if !ok {
				return c.in.err
			}
			c.receive(m)
		case f := <-c.tasks.results:
			f()
		case <-c.awaitFeed(changed, seen):
		case <-role:
		case <-pressure:
		case <-c.out.drained:
			c.proveAlive(liveness.Written)
		case <-timer.C:
		case <-c.Session.superseded():
			return fmt.Errorf("%w: %w", ErrSuperseded, c.Session.stream.Err())
		case <-c.out.ended:
			return c.writeFailure()
		case <-c.slot.evicted:
			return errEvicted
		case <-c.out.overflowed:
			return c.tooSlow("this node's send buffers are full, and this client uses the largest share")
		case <-c.tasks.ctx.Done():
			return errShutdown
		}
	}
}

// receive handles a message of the client.
func (c *Conn) receive(m any) {
	c.readFeed() // the events that were committed before a request precede its response
	c.proveAlive(liveness.Message)
	if c.confirmations.overdue(c.liveness.AwaitsHeartbeat()) { // the client is alive, but ignores probes
		c.MakeResponsesOptional()
	}
	c.dialect.Message(m)
}

func (c *Conn) writeFailure() error {
	err := c.out.failure()
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return c.tooSlow(fmt.Sprintf("a write made no progress for %v", c.l.o.WriteTimeout))
	}
	return fmt.Errorf("write: %w", err)
}

// tooSlow logs that the client does not keep up, and returns the error that ends its connection.
func (c *Conn) tooSlow(why string) error {
	c.Log.Warn("slow client disconnected", "client", c.client.Name, "reason", why, "waiting_octets", c.out.pending())
	return fmt.Errorf("%w: %s", ErrSlow, why)
}
