package asterisk_test

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
)

// eventFilter passes on only the responses of a connection while stopped is set.
type eventFilter struct {
	net.Conn
	stopped *atomic.Bool
}

func (c eventFilter) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil || !c.stopped.Load() {
			return n, err
		}
		var kept []byte
		for message := range bytes.SplitAfterSeq(b[:n], []byte("\r\n\r\n")) {
			if bytes.HasPrefix(message, []byte("Response:")) {
				kept = append(kept, message...)
			}
		}
		if len(kept) > 0 {
			return copy(b, kept), nil
		}
	}
}

func TestAsteriskStandbyWithoutEventsStopsCovering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "a", "b")
		defer r.Close()
		var stopped atomic.Bool
		r.LeadWithTransfers(func(n *linktest.Node, o *linktest.Setup) {
			o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				c, err := n.Dial(ctx, address)
				if err == nil && n.ID == "b" {
					c = eventFilter{c, &stopped}
				}
				return c, err
			}
		})
		for _, stop := range []bool{false, true} {
			stopped.Store(stop)
			r.OneCall()
			time.Sleep(7 * time.Second)
			if covering := r.Nodes["b"].Continuing(); (len(covering) == 0) != stop {
				t.Errorf("events stopped: %t; covering links: %v", stop, covering)
			}
		}
	})
}
