package demo

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// siteOutage is the least time for which a lost site stays away. It also waits for the Cisco client to fail over.
const siteOutage = 10 * time.Second

// siteFaults name the loss of each node's site.
var siteFaults = []string{"east", "west", "north"}

// siteLinks are the links at the sites of the first two nodes. The third site has none.
var siteLinks = [3]string{"a", "b"}

// loseSite silences the node with an index, and the edge and the link at its site. As in a power failure, none
// closes its connections.
func (d *Demo) loseSite(ctx context.Context, index int) {
	n, link, began := d.scene.Cluster.Nodes[index], siteLinks[index], time.Now()
	breakLink := func(kind string) {
		if link != "" {
			_ = d.scene.Switch.Break(switchsim.Fault{Kind: kind, Link: index + 1, Seconds: 2 * patience.Seconds()}) // the kinds are valid
		}
	}
	hosts := []*drill.Process{n}
	for _, edge := range d.scene.Cluster.Edges {
		if edge.Site != "" && edge.Site == n.Site {
			hosts = append(hosts, edge)
		}
	}
	defer d.powerOn(ctx, hosts)
	err := d.powerOff(hosts)
	if err != nil {
		d.set(func() { d.last = outcome{} })
		return
	}
	breakLink("refuse")
	breakLink(d.silentFault())
	d.set(func() { d.last.What, d.last.Object = "site", n.Site })
	d.measure(ctx, began, func(s *apipb.StatusResponse) bool {
		sw := s.Switches[0]
		return sw.Node != n.ID && sw.Link != link && sw.Status == "normal"
	})
	_ = sleep(ctx, max(2*notice, siteOutage-time.Since(began)))
	breakLink("drop")
	breakLink("clear")
}

// powerOff freezes some nodes, and makes their hosts accept no connection from the others.
func (d *Demo) powerOff(hosts []*drill.Process) error {
	var addresses []string
	for _, n := range hosts {
		if err := n.Freeze(); err != nil {
			return err
		}
		d.set(func() { d.away[n.ID] = "lost" })
		addresses = append(addresses, n.Raft)
	}
	if d.scene.Cluster.DeadHosts == "" {
		return nil
	}
	return os.WriteFile(d.scene.Cluster.DeadHosts, []byte(strings.Join(addresses, "\n")), 0o600)
}

func (d *Demo) powerOn(ctx context.Context, hosts []*drill.Process) {
	_ = os.Remove(d.scene.Cluster.DeadHosts) // powerOff may not have written it
	for _, n := range hosts {
		_ = n.Thaw() // it fails only if the node has exited, and keep restarts it then
	}
	d.back(ctx, hosts...)
}

// silentFault is the simulator's fault for a dead link.
func (d *Demo) silentFault() string {
	if d.scene.Sides().Protocol == drill.Asterisk { // it can only close connections
		return "drop"
	}
	return "blackhole"
}
