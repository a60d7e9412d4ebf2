package sharedset

import (
	"errors"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// When the leader's XSP is lost, events go to the standby channels at the others. A node that was lost with
// the same site has such a channel too, where events would wait for the server's timeout. The next active
// link deletes it, which has them redelivered at once.

// standbyWeight identifies a node's standby channel at a server, because the server's list names neither.
// It is below xsp.FirstWeight, from which releases up to 0.15 count. If two channels get the same weight, a
// working one can be deleted, and its link reconnects.
func standbyWeight(node string, server int) int {
	const weights, perServer = xsp.FirstWeight - 1, 10 // IDs that differ only in their last digit do not collide
	hash := 0
	for _, b := range []byte(node) {
		hash = (31*hash + int(b)) % weights
	}
	return 1 + (hash+perServer*server)%weights
}

// deleteOrphans deletes the listed standby channels of silent nodes, in the background. It probes even a node
// that has just sent something, because a leader that receives nothing can still send.
func (c *channels) deleteOrphans(listed []xsi.Channel) {
	host := c.set.o.State.SubscriptionHost()
	if host == nil {
		return
	}
	for _, node := range host.Nodes() {
		for server := range c.conn.Options().Servers {
			for _, other := range listed {
				if other.Priority == standbyPriority && other.Weight == standbyWeight(node, server) {
					c.conn.Go(func() { c.deleteIfSilent(node, server, other.ChannelID) })
				}
			}
		}
	}
}

func (c *channels) deleteIfSilent(node string, server int, id string) {
	if c.set.o.State.Responds(c.conn.Context(), node) {
		return
	}
	err := c.conn.DeleteChannelAt(server, id)
	switch {
	case err == nil:
		c.conn.Log.Info("deleted a silent node's event channel", "node", node, "channel", id)
	case !errors.Is(err, xsi.ErrNotFound) && c.conn.Err() == nil:
		c.conn.Log.Warn("cannot delete a silent node's event channel", "node", node, "channel", id, "error", err)
	}
}
