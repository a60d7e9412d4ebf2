package graphlink

import (
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// heartbeatTolerance is how long a heartbeat may wait although another connection works. A softswitch
// responds to a connection's commands one after the other, and some take seconds.
const heartbeatTolerance = 5 * time.Second

// SharedSocket is a socket that the links of several tenants use.
type SharedSocket struct {
	silence.Socket
	// Retire makes later links open a new one, and Reset also ends it for the present links.
	Retire, Reset func()
}

// SilenceOf returns the Watch to which the driver reports its heartbeats.
func SilenceOf[E, L any, P Picture[E, P]](c *Conn[E, L, P]) *silence.Watch { return c.Tasks.silence }

// WatchSilence runs that Watch until the link ends. Other tenants keep a silent socket, because they may
// have no other link.
func WatchSilence[E, L any, P Picture[E, P]](c *Conn[E, L, P], s SharedSocket) {
	watch := SilenceOf(c)
	s.TakesProbes = func() bool { return true }
	err := watch.Run(c.Context(), s.Socket)
	if errors.Is(err, silence.ErrProbeLost) { // the standbys lack the same events, so a takeover would not show it
		c.Hear(func() { c.Tell(driver.MissedFact("", "the switch did not respond to a keepalive")) })
	}
	c.End(err)
	switch {
	case errors.Is(err, silence.ErrUndelivered), watch.HasUndelivered() && watch.SparesOthers(s.Socket):
		s.Reset()
	case watch.IsSilent():
		s.Retire()
	}
}
