package sharedset

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// The priorities of a connection's channels. The server serves the lower number first. A channel's priority cannot
// change, so a new leader opens a second channel.
const (
	leadPriority    = xsp.FirstPriority
	standbyPriority = 2
)

// A channel is reopened up to reopenTries times, after pauses that double from reopenPause.
const (
	reopenTries = 5
	reopenPause = 250 * time.Millisecond
)

// channels has a connection's channels: one to stand by with, and one to lead with. It is safe for concurrent use.
type channels struct {
	set  *Set
	conn *xsp.Conn
	// exclusive is that of Set.Exclusive.
	exclusive chan struct{}

	mu sync.Mutex
	// byPriority has the latest channels, which may have ended.
	byPriority map[int]*xsp.Channel
}

func newChannels(s *Set) *channels {
	return &channels{set: s, conn: s.conn, exclusive: make(chan struct{}), byPriority: make(map[int]*xsp.Channel)}
}

func (c *channels) open(ctx context.Context, priority int) (*xsp.Channel, error) {
	if priority == leadPriority {
		return c.conn.OpenFirstChannel(ctx)
	}
	return c.conn.OpenChannel(ctx, priority, standbyWeight(c.set.o.State.Node(), c.conn.Options().Self))
}

func (c *channels) put(priority int, channel *xsp.Channel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byPriority[priority] = channel
}

// alive returns the open channels, in the order of their priorities.
func (c *channels) alive() (open []*xsp.Channel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, priority := range [...]int{leadPriority, standbyPriority} {
		if channel := c.byPriority[priority]; channel != nil && channel.IsOpen() {
			open = append(open, channel)
		}
	}
	return open
}

// preferred returns the open channel that the server sends events to first, or nil.
func (c *channels) preferred() *xsp.Channel {
	if open := c.alive(); len(open) > 0 {
		return open[0]
	}
	return nil
}

// keep reads a channel in the background, and replaces it whenever it ends.
func (c *channels) keep(priority int, channel *xsp.Channel) {
	c.put(priority, channel)
	c.conn.Go(func() {
		var ended []*xsp.Channel // their events may still have to be acknowledged
		for channel != nil {
			ended = append(ended, channel)
			channel = c.replace(priority, channel, c.read(channel))
			if len(ended) > reopenTries {
				ended[0].Close()
				ended = ended[1:]
			}
		}
		for _, old := range ended {
			old.Close()
		}
	})
}

// read returns why a channel has ended.
func (c *channels) read(channel *xsp.Channel) error {
	return channel.Read(func(e *xsi.SubscriptionEvent) { c.set.Receive(channel, e) })
}

// replace returns the successor of a channel that has ended, or nil if the connection has ended too.
func (c *channels) replace(priority int, lost *xsp.Channel, why error) *xsp.Channel {
	if c.conn.Err() != nil {
		return nil
	}
	c.conn.Log.Warn("event channel lost", "channel", lost.ID(), "priority", priority, "reason", why)
	next := c.reopen(priority, why)
	if next == nil {
		return nil
	}
	c.put(priority, next)
	c.conn.Go(func() {
		c.deleteLost(lost.ID(), why)
		if priority == leadPriority {
			c.set.repair(why)
		}
	})
	return next
}

// reopen opens a channel while the connection's other one is open. Otherwise it ends the connection, and returns nil.
func (c *channels) reopen(priority int, why error) *xsp.Channel {
	for try := range reopenTries {
		if isFinal(why) || len(c.alive()) == 0 {
			break
		}
		if priority == leadPriority && !c.conn.Commits() { // a deposed leader would receive half of the events
			break
		}
		channel, err := c.open(c.conn.Context(), priority)
		if err == nil {
			return channel
		}
		why = err
		if !c.conn.Sleep(max(reopenPause<<try, c.conn.BackOff(xsi.ClassChannel))) {
			return nil
		}
	}
	c.conn.End(fmt.Errorf("event channel lost: %w", why))
	return nil
}

// isFinal reports whether another channel of the set would end for the same reason.
func isFinal(err error) bool {
	if ended, ok := errors.AsType[*xsi.TerminatedError](err); ok {
		return ended.Reason == xsi.DuplicateChannelSet || ended.Reason == xsi.UserDeleted
	}
	return errors.Is(err, xsi.ErrUnauthorized)
}

// deleteLost deletes a replaced channel, unless the server has terminated it. A server that has not
// noticed the loss keeps the channel's events until they time out, and sends it half of the new ones.
func (c *channels) deleteLost(id string, why error) {
	if _, terminated := errors.AsType[*xsi.TerminatedError](why); terminated {
		return
	}
	c.conn.Client.Close() // only its idle connections, which may have been lost with the channel's
	err := c.conn.Client.DeleteChannel(c.conn.Context(), id)
	if err != nil && !errors.Is(err, xsi.ErrNotFound) && c.conn.Err() == nil {
		c.conn.Log.Warn("cannot delete a lost event channel", "channel", id, "error", err)
	}
}

// watchSet checks with each heartbeat that the channel set has the connection's channels. A set that another node
// has made again lacks them, and also this connection's subscriptions.
func (c *channels) watchSet() {
	for range c.conn.Every(c.conn.Options().Heartbeat) {
		all, err := c.conn.ListChannels(c.conn.Context())
		if err != nil && !errors.Is(err, xsi.ErrNotFound) {
			continue // a set that is gone has ended the connection, and heartbeats reveal other faults
		}
		if c.checkListed(all) && c.set.o.Subs.Len() > 0 {
			c.conn.End(fmt.Errorf("%w: it was replaced", xsi.ErrChannelSetGone))
		}
	}
}

// checkListed reports whether a list has ended one of the channels.
func (c *channels) checkListed(all []xsi.Channel) (ended bool) {
	for _, channel := range c.alive() {
		if channel.CheckListed(all) {
			ended = true
		}
	}
	return ended
}
