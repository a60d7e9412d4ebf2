package sim

import (
	"net"
	"os"
	"time"
)

// sendBufferPoll is how often a blocked writer looks for room.
const sendBufferPoll = 5 * time.Millisecond

// awaitRoom blocks a writer while the far end has a full send buffer's worth left to read. The caller
// holds the network's mutex, which is released meanwhile.
func (c *conn) awaitRoom() error {
	for limit := c.owner.sendBuffer; limit > 0 && c.inFlight >= limit && c.broken == nil && c.far.broken == nil; {
		if !c.writeDeadline.IsZero() && !time.Now().Before(c.writeDeadline) {
			return &net.OpError{Op: "write", Net: "tcp", Err: os.ErrDeadlineExceeded}
		}
		c.owner.mu.Unlock()
		time.Sleep(sendBufferPoll)
		c.owner.mu.Lock()
	}
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.writeDeadline = t
	return nil
}
