package xsilink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// Priorities of our channels in their set: the lower number is served first. After
// it was opened a channel's priority can't change (§4.2.3), so that who begins to
// lead opens another one.
const (
	leadPriority    = 1
	standbyPriority = 2
)

// firstWeight is the weight of the leading channels at the first server of the list; those
// at the next ones have the next weights. The priority alone decides where events
// go; the weight says at which server a channel is, which nothing else in the
// server's list does, and only there it can be ended.
const firstWeight = 50

// Reopening of a channel while the link's other one goes on.
const (
	reopenTries = 5
	reopenPause = 250 * time.Millisecond
)

// fenceWait bounds how long requests wait for the end of earlier leaders' channels.
const fenceWait = 500 * time.Millisecond

// slot is one of the link's channels; another takes its place if it ends.
type slot struct {
	channel *xsi.EventChannel
	alive   bool
	end     context.CancelCauseFunc
	listed  bool // the channel set had it
	missing int  // times in a row that the set didn't have it any more
}

// channels are the link's in their set: one to stand by with, and one to lead with.
type channels struct {
	*link
	subs     *subscriptions
	deliver  func(*xsi.EventChannel, xsi.Delivery)
	regained func(why error) // a channel to lead with is open in place of one that ended
	fenced   chan struct{}   // closed once no other channel leads, or after fenceWait

	mu    sync.Mutex
	slots map[int]*slot // by priority
}

func (c *channels) open(ctx context.Context, priority int) (*xsi.EventChannel, error) {
	weight := firstWeight + c.o.Self
	if priority == standbyPriority {
		weight = standbyWeight(c.o.state().Node(), c.o.Self)
	}
	return c.client.Open(ctx, xsi.Channel{
		ChannelSetID: c.o.SetID, Priority: priority, Weight: weight, Expires: c.expires(), ApplicationID: c.o.ApplicationID,
	}, xsi.ChannelOptions{Heartbeat: c.o.Heartbeat, Trouble: func(err error) { c.log.Warn("event channel error", "error", err) }})
}

// keep reads a channel, and another in its place if it ends, until the connection
// is over. A link without any channel is over.
func (c *channels) keep(priority int, channel *xsi.EventChannel) {
	ctx := c.put(priority, channel)
	c.Go(func() {
		var old []*xsi.EventChannel // their events may still have to be answered
		defer func() {
			for _, ch := range old {
				ch.Close()
			}
		}()
		for {
			err := channel.Run(ctx, func(d xsi.Delivery) { c.deliver(channel, d) })
			old = append(old, channel)
			if len(old) > reopenTries {
				old[0].Close()
				old = old[1:]
			}
			if c.Err() != nil {
				return
			}
			lost := channel.ID()
			c.log.Warn("event channel lost", "channel", lost, "priority", priority, "reason", err)
			if channel = c.reopen(priority, err); channel == nil {
				return
			}
			ctx = c.put(priority, channel)
			c.Go(func() {
				c.deleteLost(lost, err)
				if priority == leadPriority {
					c.regained(err)
				}
			})
		}
	})
}

// deleteLost deletes a replaced channel, unless the server has terminated it. A server that has not
// noticed the loss keeps the channel's events until they time out, and sends it half of the new ones.
func (c *channels) deleteLost(id string, why error) {
	if _, terminated := errors.AsType[*xsi.TerminatedError](why); terminated {
		return
	}
	c.client.Close() // only its idle connections, which may have been lost with the channel's
	err := c.client.DeleteChannel(c.Context(), id)
	if err != nil && !errors.Is(err, xsi.ErrNotFound) && c.Err() == nil {
		c.log.Warn("cannot delete a lost event channel", "channel", id, "error", err)
	}
}

// put notes a channel. The context ends with it, or with the connection.
func (c *channels) put(priority int, channel *xsi.EventChannel) context.Context {
	ctx, end := context.WithCancelCause(c.Context())
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.slots[priority]; old != nil {
		old.end(nil)
	}
	c.slots[priority] = &slot{channel: channel, alive: true, end: end}
	return ctx
}

// errUnlisted is why a channel is given up that its server still answers.
var errUnlisted = errors.New("the channel is no longer in the channel set")

// check looks with each heartbeat whether the channel set is there and has the link's
// channels. A server that forgot it may answer heartbeats as before, and nothing comes any
// more. One that another node has made anew lacks the channels that were in the old one.
func (c *channels) check() {
	for range c.Every(c.o.Heartbeat) {
		began := time.Now()
		all, err := c.client.ChannelSet(c.Context(), c.o.SetID)
		if c.took(began, err) != nil && !errors.Is(err, xsi.ErrNotFound) {
			continue // heartbeats say more, and a set that is gone ended the connection
		}
		if c.compare(all) && c.subs.Count() > 0 {
			// Another link has made the set anew, without what this one subscribed to.
			c.End(fmt.Errorf("%w: it was replaced", xsi.ErrChannelSetGone))
		}
	}
}

// compare notes which of the link's channels the set has. One that it lacks again and again
// ends, and gone says so.
func (c *channels) compare(all []xsi.Channel) (gone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for priority, s := range c.slots {
		allowed := 1 // one that just ended says so itself
		if !s.listed {
			allowed = 2 // or its server lists it late
		}
		switch there := slices.ContainsFunc(all, func(x xsi.Channel) bool { return x.ChannelID == s.channel.ID() }); {
		case there:
			s.listed, s.missing = true, 0
		case s.alive && (s.listed || priority == leadPriority && len(all) > 0): // a server may list only those that lead, or none
			if s.missing++; s.missing > allowed {
				s.end(errUnlisted)
				gone = true
			}
		}
	}
	return gone
}

// alive are the channels that are open.
func (c *channels) alive() (open []*xsi.EventChannel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.slots {
		if s.alive {
			open = append(open, s.channel)
		}
	}
	return open
}

// preferred returns the open channel that the server sends events to first, or nil.
func (c *channels) preferred() *xsi.EventChannel {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, priority := range [...]int{leadPriority, standbyPriority} {
		if s := c.slots[priority]; s != nil && s.alive {
			return s.channel
		}
	}
	return nil
}

// noteEnd notes that a slot's channel is no longer open.
func (c *channels) noteEnd(priority int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slots[priority].alive = false
}

// reopen opens a channel in the place of one that ended for a reason. If it can't, or no
// other one is open, the connection is over, and it returns nil.
func (c *channels) reopen(priority int, why error) *xsi.EventChannel {
	c.noteEnd(priority)
	for try := range reopenTries {
		if final(why) || len(c.alive()) == 0 {
			break
		}
		if priority == leadPriority && !c.commits() {
			break
		}
		channel, err := c.open(c.Context(), priority)
		if err == nil {
			return channel
		}
		why = err
		if !c.Pause(max(reopenPause<<try, c.backOff(xsi.ClassChannel))) {
			return nil
		}
	}
	c.End(fmt.Errorf("event channel lost: %w", why))
	return nil
}

// commits waits for proof that the link's facts still take effect. A partitioned leader that its
// successor has fenced must not open another channel: it would receive half of the events.
func (c *channels) commits() bool {
	applied := make(chan bool, 1)
	c.InTurn(func() {
		if c.Sink == nil {
			applied <- false
			return
		}
		c.Tell(new(fsmpb.Fact))
		c.Sink.Settled(func(ok bool) { applied <- ok })
	})
	select {
	case ok := <-applied:
		return ok
	case <-c.Done():
		return false
	}
}

// final tells whether another channel of the set would end for the same reason.
func final(err error) bool {
	if ended, ok := errors.AsType[*xsi.TerminatedError](err); ok {
		return ended.Reason == xsi.DuplicateChannelSet || ended.Reason == xsi.UserDeleted
	}
	return errors.Is(err, xsi.ErrUnauthorized)
}

// lead opens a channel of the first priority, and ends those of leaders before. It returns
// false if the connection is over.
func (c *channels) lead() bool {
	release := sync.OnceFunc(func() { close(c.fenced) })
	defer c.After(fenceWait, release).Stop()
	defer release()
	channel, err := c.open(c.Context(), leadPriority)
	if err != nil {
		c.End(fmt.Errorf("open the leader's event channel: %w", err))
		return false
	}
	c.keep(leadPriority, channel)
	deleted := c.fence(channel)
	select {
	case <-deleted:
	case <-c.fenced: // a silent XSP must not delay the takeover
	case <-c.Done():
	}
	return true
}

// fence ends the channels of the first priority that others opened: a leader that
// was frozen must not take events that it can't commit any more. The result is closed
// when every deletion has succeeded or failed.
func (c *channels) fence(own *xsi.EventChannel) <-chan struct{} {
	deleted := make(chan struct{})
	all, err := c.client.ChannelSet(c.Context(), c.o.SetID)
	if err != nil {
		c.log.Warn("cannot list the channel set", "set", c.o.SetID, "error", err)
		close(deleted)
		return deleted
	}
	c.compare(all) // from now on a set without them is another one; nothing is subscribed yet
	c.deleteOrphans(all)
	c.Go(func() {
		defer close(deleted)
		c.deleteLeading(all, own)
	})
	return deleted
}

// deleteLeading deletes the other channels of the first priority, all at once.
func (c *channels) deleteLeading(all []xsi.Channel, own *xsi.EventChannel) {
	var deletions sync.WaitGroup
	defer deletions.Wait()
	for _, other := range all {
		at := other.Weight - firstWeight
		if other.Priority != leadPriority || other.ChannelID == own.ID() || at < 0 || at >= len(c.o.Servers) {
			continue
		}
		deletions.Go(func() {
			err := c.deleteAt(at, other.ChannelID)
			if err != nil && !errors.Is(err, xsi.ErrNotFound) {
				c.log.Warn("cannot delete a previous leader's event channel", "channel", other.ChannelID, "error", err)
				return
			}
			c.log.Info("deleted a previous leader's event channel", "channel", other.ChannelID)
		})
	}
}

// deleteAt ends a channel at a server.
func (c *channels) deleteAt(server int, id string) error {
	if server == c.o.Self {
		return c.client.DeleteChannel(c.Context(), id)
	}
	other, err := xsi.NewClient(c.clientOptions(server))
	if err != nil {
		return err
	}
	defer other.Close()
	return other.DeleteChannel(c.Context(), id)
}

// delete ends the link's channels.
func (c *channels) delete(ctx context.Context) {
	for _, ch := range c.alive() {
		if err := ch.Delete(ctx); err != nil && ctx.Err() == nil {
			c.log.Debug("cannot delete an event channel", "channel", ch.ID(), "error", err)
		}
	}
}
