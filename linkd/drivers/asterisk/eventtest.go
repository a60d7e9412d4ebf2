package asterisk

import (
	"errors"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

const (
	// leastQuiet spares Asterisk the barrier while events arrive. A standby is then ahead only because its node lags.
	leastQuiet = 500 * time.Millisecond
	// barrierWait is how long after Asterisk has set the barrier its event may take.
	barrierWait = 1500 * time.Millisecond
)

var errNoEvents = errors.New("the connection no longer delivers events that other connections receive")

// TestEvents implements driver.Capabilities.TestEvents. It sends a barrier and two Pings, and ends the link if both get their
// responses before any event arrives. A server that pauses, or a connection that is read late, delays those too.
func (c *Conn) TestEvents() {
	if !c.testsEvents.CompareAndSwap(false, true) {
		return
	}
	c.Go(func() {
		defer c.testsEvents.Store(false)
		isQuiet := false
		c.WithEventLock(func() { isQuiet = time.Since(c.Heard) >= leastQuiet })
		if !isQuiet {
			return
		}
		sent, returned := time.Now(), make(chan struct{})
		if err := c.barrier(func(error) { close(returned) }); err != nil || !c.respondsWithoutEvents(sent) {
			return
		}
		select {
		case <-returned:
		case <-c.Done():
		case <-time.After(barrierWait):
			if c.respondsWithoutEvents(sent) {
				c.server.retire()
				c.End(errNoEvents)
			}
		}
	})
}

// respondsWithoutEvents sends a Ping, and reports whether its response precedes every event since some time.
func (c *Conn) respondsWithoutEvents(since time.Time) bool {
	result := make(chan bool, 1)
	if err := c.send(ami.NewAction("Ping"), func(_ ami.Answer, err error) { result <- err == nil && c.Heard.Before(since) }); err != nil {
		return false
	}
	select {
	case isSilent := <-result:
		return isSilent
	case <-c.Done():
		return false
	}
}
