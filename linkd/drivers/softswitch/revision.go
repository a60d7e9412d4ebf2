package softswitch

import "github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"

// All models are equal as long as they follow from the events alone. When the PBX's lists correct the
// active link's, as after a Hangup that never came, no event tells the standbys. So the active link
// notes a revision. A standby that finds one reads the lists too, and takes the checkpoint again.

// followRevision calls done once the model includes the last revision, or the lists could not be read.
func (c *Conn[E, L, P]) followRevision(done func()) {
	k := &c.checkpoint
	if !k.taken || c.Sink != nil || c.Store.StoredValue(callgraph.RevisionKey) == k.revision {
		done()
		return
	}
	revision := c.Store.StoredValue(callgraph.RevisionKey)
	c.graph().ExpectHangups(c.Store)
	r := c.reading
	if r == nil || !r.revises { // any other may have read its lists before the revision
		r = c.nextReading()
		r.whole, r.revises = true, true
	}
	r.waiting = append(r.waiting, func(err error) {
		if err == nil {
			k.revision = revision
		}
		done()
	})
	c.startReading()
}

// awaitRevision is followRevision for a connection that is about to lead.
func (c *Conn[E, L, P]) awaitRevision() {
	followed := make(chan struct{})
	c.WithEventLock(func() { c.followRevision(func() { close(followed) }) })
	select {
	case <-followed:
	case <-c.Done():
	}
}
