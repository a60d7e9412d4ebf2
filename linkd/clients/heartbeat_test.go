package clients

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// While the node does not read a socket, the client's heartbeats may be waiting in it.
func TestBlockedInputSuspendsTheIdleTimeout(t *testing.T) {
	for blocked, want := range map[bool]error{true: nil, false: ErrIdle} {
		synctest.Test(t, func(t *testing.T) {
			c := steppedConn(t, newFeatures(t, 0))
			c.Idle = time.Minute
			c.in.started.Store(true)
			c.in.blocked.Store(blocked)
			c.keepAlive(time.Now().Add(2 * c.Idle))
			if !errors.Is(c.ended, want) {
				t.Errorf("input blocked %t: the connection's error is %v, want %v", blocked, c.ended, want)
			}
		})
	}
}
