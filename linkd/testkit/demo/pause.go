package demo

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/api/apipb"
)

// survivors returns the T-Servers that have not been lost with their edge's site.
func (d *Demo) survivors() (all []*tserver.TServer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	edges := d.scene.Cluster.Edges
	direct := len(d.scene.TServers) - len(edges)
	for i, t := range d.scene.TServers {
		if i < direct || d.away[edges[i-direct].ID] != "lost" {
			all = append(all, t)
		}
	}
	return all
}

// measure notes the pauses of the surviving T-Servers and of the Cisco client. Each lasts from began to the
// first new event after a node's status has shown the recovery.
func (d *Demo) measure(ctx context.Context, began time.Time, recovered func(*apipb.StatusResponse) bool) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	tServers := d.survivors()
	before := connections(tServers)
	if d.await(ctx, recovered) != nil {
		return
	}
	since := time.Now()
	var cisco sync.WaitGroup
	defer cisco.Wait()
	for _, a := range d.scene.Applications {
		cisco.Go(func() {
			if a.WaitNewEvent(ctx, since) == nil {
				d.set(func() { d.last.CiscoSeconds = time.Since(began).Seconds() })
			}
		})
	}
	for _, t := range tServers {
		if t.WaitNewEvent(ctx, since) != nil {
			return
		}
	}
	reconnects := connections(tServers) - before
	d.set(func() { d.last.Seconds, d.last.Reconnects = time.Since(began).Seconds(), reconnects })
}

func connections(tServers []*tserver.TServer) (n int) {
	for _, t := range tServers {
		n += t.Connections()
	}
	return n
}
