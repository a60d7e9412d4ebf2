package links

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

func TestUnexplainedRejectionIsRetriedThreeTimes(t *testing.T) {
	unexplained := fmt.Errorf("%w: %w", driver.ErrDenied, driver.ErrUnexplained)
	for name, test := range map[string]struct {
		err             error
		rejections      int32
		wantLogins      int32
		wantUp, newLead bool
		outage          time.Duration
	}{
		"freed late":          {err: unexplained, rejections: 2, wantLogins: 3, wantUp: true},
		"never freed":         {err: unexplained, rejections: 99, wantLogins: 4},
		"another leader":      {err: unexplained, rejections: 99, wantLogins: 4, newLead: true},
		"after a long outage": {err: unexplained, rejections: 99, wantLogins: 1, outage: deadAssociationLife + time.Minute},
		"wrong password":      {err: driver.ErrDenied, rejections: 99, wantLogins: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, nil, "a", "b", "c")
				defer r.close()
				r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
					Name: "sw", Protocol: "csta", Settings: []*fsmpb.Option{{Name: "standby", Value: "cold"}},
				}}}})
				r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Disabled: true}}}})
				var logins atomic.Int32
				reachable := time.Now().Add(test.outage)
				for _, n := range r.nodes {
					n.adjust = func(o *Options) {
						o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
							if n.id != "a" && time.Now().Before(reachable) {
								return nil, net.ErrClosed
							}
							if n.id != "a" && logins.Add(1) <= test.rejections {
								return nil, test.err
							}
							return n.dial(ctx, address)
						}
					}
					n.start()
				}
				r.begin("a")
				r.nodes["a"].kill()
				r.nodes["b"].lead()
				if time.Sleep(10 * time.Second); test.newLead {
					r.nodes["b"].kill()
					r.nodes["c"].lead()
				}
				time.Sleep(test.outage + 3*time.Minute)
				if sw, _ := r.state().Switch("sw"); logins.Load() != test.wantLogins || sw.LinkUp != test.wantUp {
					t.Errorf("%d logins, link up: %t", logins.Load(), sw.LinkUp)
				}
			})
		})
	}
}
