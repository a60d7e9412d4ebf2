package links_test

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestUnexplainedRejectionIsRetriedThreeTimes(t *testing.T) {
	unexplained := fmt.Errorf("%w: %w", driver.ErrDenied, driver.ErrDeniedWithoutReason)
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
		"after a long outage": {err: unexplained, rejections: 99, wantLogins: 1, outage: links.DeadAssociationLife + time.Minute},
		"wrong password":      {err: driver.ErrDenied, rejections: 99, wantLogins: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b", "c")
				defer r.Close()
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
					Name: "sw", Protocol: "csta", Settings: []*fsmpb.Option{{Name: "standby", Value: "cold"}},
				}}}})
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Disabled: true}}}})
				var logins atomic.Int32
				reachable := time.Now().Add(test.outage)
				for _, n := range r.Nodes {
					n.Adjust = func(o *linktest.Setup) {
						o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
							if n.ID != "a" && time.Now().Before(reachable) {
								return nil, net.ErrClosed
							}
							if n.ID != "a" && logins.Add(1) <= test.rejections {
								return nil, test.err
							}
							return n.Dial(ctx, address)
						}
					}
					n.Start()
				}
				r.Begin("a")
				r.Nodes["a"].Kill()
				r.Nodes["b"].Lead()
				if time.Sleep(10 * time.Second); test.newLead {
					r.Nodes["b"].Kill()
					r.Nodes["c"].Lead()
				}
				time.Sleep(test.outage + 3*time.Minute)
				if sw, _ := r.State().Switch("sw"); logins.Load() != test.wantLogins || sw.LinkUp != test.wantUp {
					t.Errorf("%d logins, link up: %t", logins.Load(), sw.LinkUp)
				}
			})
		})
	}
}
