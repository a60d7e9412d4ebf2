package sim

import (
	"context"
	"time"
)

// Blip drops all packets of a host. Unlike after Isolation, each connection with lost data then waits for
// TCP's next retransmission, while new connections work at once. A client's own connection is exempt,
// because its wait would hide the cluster's pause.
const Blip Kind = "blip"

func blip(ctx context.Context, m *machine, _ int) {
	n := m.w.net
	defer n.cut(m.allRoutes()...)()
	<-ctx.Done()
	n.backOff(both(m.ip, append(m.peers(), switchIP)...))
}

// backOff delays the data that a cut has held until TCP's next retransmission.
func (n *network) backOff(routes []route) {
	n.each(routes, func(c *conn) {
		if len(c.in) == 0 {
			return
		}
		first := &c.in[0]
		for timeout := retransmit + 2*n.delays[c.inbound()]; first.due.Before(time.Now()); timeout *= 2 {
			first.due = first.due.Add(timeout)
		}
		c.retransmission = first.due
	})
}
