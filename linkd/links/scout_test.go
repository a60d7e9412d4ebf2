package links_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
)

// muting is a connection that discards what is written once it is muted.
type muting struct {
	net.Conn
	muted *atomic.Bool
}

func (c muting) Write(p []byte) (int, error) {
	if c.muted.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// The password changes on the switch, and the connections from before then fall silent.
func TestScoutDoesNotRepeatARejectedLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "a")
		defer r.Close()
		var changed atomic.Bool
		var rejected atomic.Int32
		n := r.Nodes["a"]
		n.Adjust = func(o *linktest.Setup) {
			working, dial := o.Password, o.Dial
			o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := dial(ctx, address)
				if err != nil || changed.Load() {
					return conn, err
				}
				return muting{conn, &changed}, nil
			}
			o.Password = func(sw string) (string, error) {
				if !changed.Load() {
					return working(sw)
				}
				rejected.Add(1)
				return "outdated", nil
			}
		}
		n.Start()
		r.Begin("a")
		time.Sleep(5 * time.Second)
		changed.Store(true)
		time.Sleep(4900 * time.Millisecond) // they are not given up yet
		if got := rejected.Load(); got != 2 {
			t.Errorf("%d logins were rejected, want one for each of the two links", got)
		}
	})
}
