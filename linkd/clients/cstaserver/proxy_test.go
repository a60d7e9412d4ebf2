package cstaserver

import (
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// The client finds its session on the next node only if both see its own address.
func TestProxysAcknowledgementIsNoDelivery(t *testing.T) {
	for name, end := range map[string]func(old, next *node){
		"node stops":       func(old, _ *node) { old.stop() },
		"node is excluded": func(_, next *node) { next.dead.Store(othersSilent) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl, o, ln := newCluster(t, "1000"), probing, grouptest.NewPipes()
				o.Proxies = &clients.Proxies{From: []string{"198.51.100.0/24"}}
				old := serve(t, cl, o, ln, func(client string) net.Conn {
					nc := ln.Dial("198.51.100.1")
					if _, err := io.WriteString(nc, "PROXY TCP4 "+client+" 198.51.100.1 5000 1040\r\n"); err != nil {
						t.Fatal(err)
					}
					return nc
				})
				next := start(t, cl, probing)
				_, unread := stalled(cl, old, false)
				end(old, next)
				synctest.Wait()
				d := next.client(4)
				d.monitor("0001", "1000")
				d.expectEvents(unread)
				d.quiet()
			})
		})
	}
}
