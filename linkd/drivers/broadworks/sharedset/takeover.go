package sharedset

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// exclusiveWait bounds how long requests wait for the deletion of earlier leaders' channels.
const exclusiveWait = 500 * time.Millisecond

// takeOver opens a channel of the first priority, and deletes those of earlier leaders: a frozen one must not take
// events that it cannot commit. It returns false if the connection has ended.
func (c *channels) takeOver() bool {
	release := sync.OnceFunc(func() { close(c.exclusive) })
	defer c.conn.After(exclusiveWait, release).Stop()
	defer release()
	own, err := c.open(c.conn.Context(), leadPriority)
	if err != nil {
		c.conn.End(fmt.Errorf("open the leader's event channel: %w", err))
		return false
	}
	c.keep(leadPriority, own)
	set := c.conn.Options().SetID
	all, err := c.conn.Client.ChannelSet(c.conn.Context(), set)
	if err != nil {
		c.conn.Log.Warn("cannot list the channel set", "set", set, "error", err)
		c.conn.Go(c.retryDeletion)
		return true
	}
	c.checkListed(all) // from now on, a set without the channels is another one
	c.deleteOrphans(all)
	c.conn.Go(func() {
		c.deleteLeading(all, own)
		release()
	})
	select {
	case <-c.exclusive: // a silent XSP must not delay the takeover
	case <-c.conn.Done():
	}
	return true
}

// retryDeletion follows a takeover that could not list the channels. Until the server ends an earlier leader's
// channel by itself, it would send half of the events there.
func (c *channels) retryDeletion() {
	for try := range reopenTries {
		c.conn.Client.Close() // only its idle connections, which may be as dead as the one that has failed
		if !c.conn.Sleep(reopenPause << try) {
			return
		}
		all, err := c.conn.ListChannels(c.conn.Context())
		own := c.preferred()
		switch {
		case own == nil, !c.conn.Commits(): // the list may have a successor's channel
			return
		case err == nil:
			c.deleteOrphans(all)
			c.deleteLeading(all, own)
			return
		}
	}
}

// deleteLeading deletes the other channels of the first priority, all at once.
func (c *channels) deleteLeading(all []xsi.Channel, own *xsp.Channel) {
	var deletions sync.WaitGroup
	defer deletions.Wait()
	for _, other := range all {
		at := other.Weight - xsp.FirstWeight
		if other.Priority != leadPriority || other.ChannelID == own.ID() || at < 0 || at >= len(c.conn.Options().Servers) {
			continue
		}
		deletions.Go(func() {
			err := c.conn.DeleteChannelAt(at, other.ChannelID)
			if err != nil && !errors.Is(err, xsi.ErrNotFound) {
				c.conn.Log.Warn("cannot delete a previous leader's event channel", "channel", other.ChannelID, "error", err)
				return
			}
			c.conn.Log.Info("deleted a previous leader's event channel", "channel", other.ChannelID)
		})
	}
}
