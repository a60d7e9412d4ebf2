package softswitch

import (
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
)

// heartbeatTolerance is how long a heartbeat may wait although another connection works. A softswitch
// responds to a connection's commands one after the other, and some take seconds.
const heartbeatTolerance = 5 * time.Second

// SharedSocket is a socket that the links of several tenants use.
type SharedSocket struct {
	silence.Socket
	// Retire makes later links open a new one.
	Retire func()
}

// SilenceOf returns the Watch to which the driver reports its heartbeats.
func SilenceOf[E, L any, P Model[E, P]](c *Conn[E, L, P]) *silence.Watch { return c.Tasks.silence }

// WatchSilence runs that Watch until the link ends. Other tenants keep a silent socket, because they may
// have no other link. The last tenant resets it.
func WatchSilence[E, L any, P Model[E, P]](c *Conn[E, L, P], s SharedSocket) {
	watch := SilenceOf(c)
	s.TakesProbes = func() bool { return true }
	err := watch.Run(c.Context(), s.Socket)
	if errors.Is(err, silence.ErrProbeLost) { // the standbys lack the same events, so a takeover would not show it
		c.HandleMessage(func() { c.Emit(driver.GapFact("", "the switch did not respond to a keepalive")) })
	}
	c.End(err)
	if watch.IsSilent() {
		s.Retire()
	}
}
