package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
)

// The links of a switch that names a node for its island are opened through that node's sockets alone, by
// whoever leads: so the switch is never driven from two sides, whatever the nodes know of each other.

// reaches tells whether this node may open a switch's links itself.
func (m *Manager) reaches(sw *fsm.Switch) bool { return sw.Island == "" || sw.Island == m.o.NodeID }

var (
	errOtherWay = errors.New("the link must be reopened through the switch's island node")
	errCutOff   = errors.New("the node that tunnels the link is unreachable")
)

// astray says why the connection's way can't stay: it goes through other sockets than those of the node that its
// switch names by now, that node is an island, or separate_servers has changed. The caller holds the lock.
func (l *link) astray(c *config) error {
	via := c.sw.Island
	if via == l.m.o.NodeID {
		via = ""
	}
	n, _ := l.m.o.Replica.View().Node(via)
	switch {
	case c.settings.SeparateServers != l.opened.settings.SeparateServers:
		return errServersChanged
	case c.sw.Island == "":
		return nil
	case l.info.Via != via:
		return errOtherWay
	case via != "" && n.GetCutOff():
		return errCutOff
	}
	return nil
}

// wayTo changes when links that are opened through another node are worth another try: it was not reached,
// was started anew, or was an island.
func (m *Manager) wayTo(sw *fsm.Switch) string {
	if m.reaches(sw) {
		return ""
	}
	v := m.o.Replica.View()
	n, _ := v.Node(sw.Island)
	return fmt.Sprint(n.GetBootId(), n.GetCutOff(), v.Home(sw.Island, n.GetIslandTakenIn()), n.GetIslandTakenIn())
}

// openThrough opens the link through the only node that may.
func (l *link) openThrough(ctx context.Context, c *config, node string) (driver.Conn, error) {
	if l.m.o.Relay == nil || !l.m.leads() {
		return nil, fmt.Errorf("%w: only the leader opens it, through island node %s", errNotReached, node)
	}
	if n, _ := l.m.o.Replica.View().Node(node); n.GetCutOff() {
		return nil, errCutOff // wayTo has it tried again once it isn't
	}
	relay := func(ctx context.Context, address string) (net.Conn, error) {
		for o := range l.m.o.Replica.View().Links() {
			if o.Switch == c.Switch && o.Address == address {
				return l.m.o.Relay(ctx, node, o.Name+" "+address)
			}
		}
		return nil, fmt.Errorf("node %s tunnels only to the addresses of configured links, not to %s", node, address)
	}
	conn, err := l.openBy(ctx, c, node, relay, func(ctx context.Context) (net.Conn, error) { return relay(ctx, c.Address) })
	if err != nil {
		return nil, fmt.Errorf("open the link through island node %s: %w", node, err)
	}
	l.via(node)
	return conn, nil
}

// relays are the connections to switches that other nodes use.
type relays struct {
	mu    sync.Mutex
	open  map[*relayed]struct{}
	ended bool
}

type relayed struct {
	net.Conn
	of *relays
}

func (r *relays) add(c net.Conn) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		c.Close()
		return nil, errors.New("this node no longer tunnels links")
	}
	if r.open == nil {
		r.open = make(map[*relayed]struct{})
	}
	own := &relayed{c, r}
	r.open[own] = struct{}{}
	return own, nil
}

func (c *relayed) Close() error {
	c.of.mu.Lock()
	delete(c.of.open, c)
	c.of.mu.Unlock()
	return c.Conn.Close()
}

// end closes them all, and takes no more.
func (r *relays) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
	for c := range r.open {
		c.Conn.Close()
	}
}
