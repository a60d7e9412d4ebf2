package softswitch

import "time"

// minWake spaces the barriers for one timer if the PBX's clock runs slower than this node's.
const minWake = 50 * time.Millisecond

// wake has the leader set a barrier when the model's next timer is due, unless an event runs the
// timer first.
func (c *Conn[E, L, P]) wake() {
	at, after := c.graph().NextDue()
	if c.Sink == nil {
		at = time.Time{}
	}
	if at.Equal(c.wakeAt) {
		return
	}
	c.waker.Stop()
	if c.wakeAt, c.waker = at, nil; at.IsZero() {
		return
	}
	c.waker = c.After(max(after-time.Since(c.Heard), minWake), func() {
		_ = c.pbx.Barrier(func(error) { // a failure ends the connection
			c.wakeAt = time.Time{}
			c.wake()
		})
	})
}
