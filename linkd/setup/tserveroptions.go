package setup

import (
	"context"
	"slices"

	"github.com/holdline/holdline/linkd/clients/auth"
)

// The priorities of a T-Server's links. 1 is left for a link to the switch itself.
const (
	edgePriority  = 3
	voterPriority = 2
)

// printTServerOptions prints the links of a T-Server on each new edge's host: that edge, and then the voters.
// port is that of the CSTA listener in the base configuration.
func (r *run) printTServerOptions(ctx context.Context, l *layout, port int, known []auth.Known) {
	voters := slices.DeleteFunc(l.voters(), func(n *node) bool { return n.role == witness })
	for _, own := range l.written() {
		if own.role != edge {
			continue
		}
		r.printf("\nOptions of a T-Server on %s (docs/guides/tserver.md):\n  [TServer]\n", own.host)
		links := append([]*node{own}, voters...)
		for i, n := range links {
			r.printf("  link-%d-name = %s\n", i+1, n.id)
		}
		for _, n := range links {
			priority := voterPriority
			if n == own {
				priority = edgePriority
			}
			r.printf("  [%s]\n  hostname = %s\n  port = %d\n  priority = %d\n", n.id, r.sys.hostFor(ctx, n.host, known), port+n.shift, priority)
		}
	}
}
