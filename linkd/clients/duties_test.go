package clients

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

func TestLoopWakesForEachDuty(t *testing.T) {
	for name, test := range map[string]struct {
		cause func(*Conn)
		wait  time.Duration
	}{
		"nothing":           {func(*Conn) {}, time.Hour},
		"held response":     {func(c *Conn) { c.Hold(func() {}) }, holdLimit},
		"restarted monitor": {func(c *Conn) { c.ledger.RestartMonitor(true, time.Now()) }, time.Second},
		"silent peer":       {func(c *Conn) { c.keepAlive(time.Now()) }, liveness.HandshakeLimit},
		"queued command": {func(c *Conn) {
			c.Session.observeNumber(attachment.Granted, 1)
			c.Session.requests.enqueue(Command{})
		}, pollEvery},
		"challenge of a client without probes": {func(c *Conn) {
			c.Unasking = true
			c.liveness.Challenge(liveness.Holder{})
		}, pollEvery},
		"refused monitor": {func(c *Conn) {
			c.Session.refuse(Request{device: "1000"}, errNotServing)
			c.disconnectUnserved(pass{time.Now(), fsm.StatusNormal, true})
		}, retryGrace},
		"timeout while the input is blocked": {func(c *Conn) {
			c.Idle = time.Minute
			c.in.started.Store(true)
			c.in.blocked.Store(true)
			time.Sleep(2 * c.Idle)
			c.keepAlive(time.Now())
		}, blockedRetry},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := steppedConn(t, newFeatures(t, 0))
			test.cause(c)
			if got := c.untilNextDuty(); got != test.wait {
				t.Errorf("%s: the loop waits %v, want %v", name, got, test.wait)
			}
		})
	}
}
