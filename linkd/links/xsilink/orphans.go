package xsilink

import (
	"errors"

	"github.com/holdline/holdline/transport/xsi"
)

// When the leader's XSP is lost, events go to the standby channels at the others. A node that was lost with
// the same site has such a channel too, where events would wait for the server's timeout. The next active
// link deletes it, which has them redelivered at once.

// standbyWeight identifies a node's standby channel at a server, because the server's list names neither.
// It is below firstWeight, from which releases up to 0.15 count. If two channels get the same weight, a
// working one can be deleted, and its link reconnects.
func standbyWeight(node string, server int) int {
	const weights, perServer = firstWeight - 1, 10 // IDs that differ only in their last digit do not collide
	hash := 0
	for _, b := range []byte(node) {
		hash = (31*hash + int(b)) % weights
	}
	return 1 + (hash+perServer*server)%weights
}

// deleteOrphans deletes the listed standby channels of silent nodes, in the background. It probes even a node
// that has just sent something, because a leader that receives nothing can still send.
func (c *channels) deleteOrphans(listed []xsi.Channel) {
	host := c.o.state().Host()
	if host == nil {
		return
	}
	for _, node := range host.Nodes() {
		for server := range c.o.Servers {
			for _, other := range listed {
				if other.Priority == standbyPriority && other.Weight == standbyWeight(node, server) {
					c.Go(func() { c.deleteIfSilent(node, server, other.ChannelID) })
				}
			}
		}
	}
}

func (c *channels) deleteIfSilent(node string, server int, id string) {
	if c.o.state().Responds(c.Context(), node) {
		return
	}
	err := c.deleteAt(server, id)
	switch {
	case err == nil:
		c.log.Info("deleted a silent node's event channel", "node", node, "channel", id)
	case !errors.Is(err, xsi.ErrNotFound) && c.Err() == nil:
		c.log.Warn("cannot delete a silent node's event channel", "node", node, "channel", id, "error", err)
	}
}
