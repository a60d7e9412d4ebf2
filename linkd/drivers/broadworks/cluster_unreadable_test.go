package broadworks_test

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// damagingConn makes the next CallReleasedEvent malformed once it is armed.
type damagingConn struct {
	net.Conn
	armed *atomic.Bool
}

func (c damagingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if i := bytes.Index(b[:n], []byte("callId>")); i >= 0 && bytes.Contains(b[:n], []byte("CallReleasedEvent")) && c.armed.Swap(false) {
		b[i] = 'x'
	}
	return n, err
}

// No later event of the device shows the loss.
func TestUnreadableEventIsAGapOfItsDeviceAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		var armed atomic.Bool
		n := r.Nodes["n1"]
		n.Stop()
		n.Adjust = func(o *linktest.Setup) {
			o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				c, err := n.Dial(ctx, address)
				if err != nil {
					return nil, err
				}
				return damagingConn{c, &armed}, nil
			}
		}
		n.Start()
		r.Begin("n1")
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		time.Sleep(10 * time.Second)
		at, epoch := r.End(), r.Epoch()
		armed.Store(true)
		r.Do(switchsim.Move{Action: "clear", Device: "+19005551900", Call: call})
		time.Sleep(10 * time.Second)
		if gaps := r.ReportedGaps(at); armed.Load() || len(gaps) != 1 || !gaps["1900"] || r.Epoch() != epoch {
			t.Errorf("damaged: %t; messagesLost at %v; epoch %d after %d", !armed.Load(), gaps, r.Epoch(), epoch)
		}
		r.Compare()
	})
}
