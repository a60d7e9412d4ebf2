package demo

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// siteOutage is how long a lost site stays away.
const siteOutage = 10 * time.Second

// siteFaults name the loss of each node's site.
var siteFaults = []string{"east", "west", "north"}

// siteLinks are the links at the sites of the first two nodes. The third site has none.
var siteLinks = [3]string{"a", "b"}

// loseSite silences the node with an index, and the link at its site. As in a power failure, neither
// closes its connections.
func (d *Demo) loseSite(ctx context.Context, index int) {
	n, link, began := d.scene.Cluster.Nodes[index], siteLinks[index], time.Now()
	breakLink := func(kind string) {
		if link != "" {
			_ = d.scene.Switch.Break(switchsim.Fault{Kind: kind, Link: index + 1, Seconds: siteOutage.Seconds()}) // the kinds are valid
		}
	}
	err := n.Freeze()
	if err != nil {
		d.set(func() { d.last, d.busy = outcome{}, false })
		return
	}
	breakLink("refuse")
	breakLink(d.silentFault())
	d.set(func() { d.away[n.ID], d.last.What, d.last.Object = "lost", "site", n.Site })
	d.measure(ctx, began, func(s *apipb.StatusResponse) bool {
		sw := s.Switches[0]
		return sw.Node != n.ID && sw.Link != link && sw.Status == "normal"
	})
	_ = sleep(ctx, siteOutage-time.Since(began))
	breakLink("drop")
	breakLink("clear")
	_ = n.Thaw() // it fails only if the node has exited, and keep restarts it then
	d.back(ctx, n)
}

// silentFault is the simulator's fault for a dead link. Its Asterisk can only close connections.
func (d *Demo) silentFault() string {
	if d.scene.Sides().Protocol == drill.Asterisk {
		return "drop"
	}
	return "blackhole"
}
