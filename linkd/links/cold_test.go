package links_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/linktest"
)

// Both links fail for a minute. Then one of them works again.
func TestColdLinksKeepTheirPauses(t *testing.T) {
	for name, test := range map[string]struct {
		err         error
		maxAttempts int32
		reload      bool
	}{
		"refused":        {err: net.ErrClosed, maxAttempts: 40},
		"wrong password": {err: driver.ErrDenied, maxAttempts: 4, reload: true},
	} {
		for _, returning := range []string{"switch:1", "switch:2"} {
			t.Run(name+"/"+returning, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.NewUnstarted(t, nil, "a")
					defer r.Close()
					r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
						Name: "sw", Protocol: "csta", Settings: []*fsmpb.Option{{Name: "standby", Value: "cold"}},
					}}}})
					var attempts atomic.Int32
					n, end := r.Nodes["a"], time.Now().Add(time.Minute)
					n.Adjust = func(o *linktest.Setup) {
						o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
							time.Sleep(20 * time.Millisecond)
							if address == returning && time.Now().After(end) {
								return n.Dial(ctx, address)
							}
							attempts.Add(1)
							return nil, test.err
						}
					}
					n.Start()
					n.Lead()
					time.Sleep(time.Until(end))
					if got := attempts.Load(); got < 2 || got > test.maxAttempts {
						t.Errorf("%d attempts in a minute, want 2 to %d", got, test.maxAttempts)
					}
					if test.reload {
						n.Links.RetryFailed()
					}
					r.Await(12*time.Second, "the link", func(v *fsm.State) bool {
						sw, _ := v.Switch("sw")
						return sw.LinkUp
					})
				})
			})
		}
	}
}
