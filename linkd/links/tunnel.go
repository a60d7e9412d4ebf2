package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/health"
)

// A tunnel forwards a link's bytes through another node. The driver, the epoch and the requests stay on the leader.

// dialThrough opens a tunnel. It names the address, because that node's state may still have an older one.
func (m *Manager) dialThrough(ctx context.Context, node, link, address string) (net.Conn, error) {
	return m.o.Peers.Tunnel(ctx, node, link+" "+address)
}

// dialSiblingsThrough returns a tunnelled link's dialer for other addresses than its own. The path to the
// switch's other links has usually failed too, and BroadWorks' dead channels can be deleted only there.
func (m *Manager) dialSiblingsThrough(node string, c *config) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		for _, sibling := range c.siblings {
			if sibling.Address != address {
				continue
			}
			if conn, err := m.dialThrough(ctx, node, sibling.Name, address); err == nil {
				return tunnelled{conn, address}, nil
			}
		}
		return m.dial(ctx, address)
	}
}

// awaitOwnPath signals while a spare could do without its tunnel. It tries this node's own path every
// restart_delay, until the connection ends.
func (c *connection) awaitOwnPath(ctx context.Context) <-chan struct{} {
	if c.via == "" || c.config.sw.Island != "" || c.link.isServer {
		return nil
	}
	works := work.NewSignal()
	c.link.m.wg.Go(func() {
		for {
			select {
			case <-time.After(c.link.config.Load().settings.RestartDelay):
			case <-c.conn.Done():
				return
			}
			if c.mayLeaveTunnel() && c.hasOwnPath(ctx) {
				works.Raise()
			}
		}
	})
	return works
}

// hasOwnPath allows the dial as long as open does.
func (c *connection) hasOwnPath(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, c.config.settings.ConnectTimeout/2)
	defer cancel()
	nc, err := c.link.m.dial(ctx, c.config.Address)
	if err == nil {
		nc.Close()
	}
	return err == nil
}

// mayLeaveTunnel reports whether the connection is a spare beside an active link that works, and so has
// no events of its own.
func (c *connection) mayLeaveTunnel() bool {
	m := c.link.m
	if m.isTarget(c.link) || !c.health.Role().StandsBy() {
		return false
	}
	inUse := m.connection(c.link.config.Load().sw.Link)
	return inUse != nil && inUse.duty.Load().state == Active && inUse.health.Status(health.Brief).May(health.StandBy)
}

// tunnelled is a connection through another node. It names the switch as its peer, because a driver may
// dial that peer again: BroadWorks needs an event's response at the server that has sent the event.
type tunnelled struct {
	net.Conn
	address string
}

func (c tunnelled) RemoteAddr() net.Addr { return switchAddress(c.address) }

// switchAddress is a link's configured address as a net.Addr.
type switchAddress string

func (switchAddress) Network() string { return "tcp" }

func (a switchAddress) String() string { return string(a) }

// DialFor opens the far end of a tunnel for a leader that cannot reach the switch. way is the link's name
// and its address, separated by a space.
func (m *Manager) DialFor(ctx context.Context, from, way string) (net.Conn, error) {
	if m.o.Edge {
		return nil, fmt.Errorf("node %s is an edge, and tunnels no links", m.o.NodeID)
	}
	link, address, _ := strings.Cut(way, " ")
	v := m.o.Group.View()
	if i := v.Island(); i != nil {
		return nil, fmt.Errorf("node %s serves its switches as an island until the cluster has merged their calls", i.Node)
	}
	l, ok := v.Link(link)
	if !ok || l.Disabled || l.Address != address {
		return nil, fmt.Errorf("node %s has no enabled link %q", m.o.NodeID, way)
	}
	c, err := m.dial(ctx, l.Address)
	if err != nil {
		return nil, err
	}
	if c, err = m.tunnelEnds.add(c); err != nil {
		return nil, err
	}
	m.log.Info("tunnelling a link for another node", "link", link, "for", from)
	return c, nil
}

// tunnelEnds has the sockets to switches that this node holds for other nodes.
type tunnelEnds struct {
	mu     sync.Mutex
	open   map[*tunnelEnd]struct{}
	closed bool
}

// tunnelEnd is a socket that leaves its set when it is closed.
type tunnelEnd struct {
	net.Conn
	set *tunnelEnds
}

// add takes charge of a socket. After closeAll, it closes the socket and fails.
func (t *tunnelEnds) add(c net.Conn) (net.Conn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		c.Close()
		return nil, errors.New("this node no longer tunnels links")
	}
	if t.open == nil {
		t.open = make(map[*tunnelEnd]struct{})
	}
	end := &tunnelEnd{c, t}
	t.open[end] = struct{}{}
	return end, nil
}

func (t *tunnelEnds) closeAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	for end := range t.open {
		end.Conn.Close()
	}
}

func (e *tunnelEnd) Close() error {
	e.set.mu.Lock()
	delete(e.set.open, e)
	e.set.mu.Unlock()
	return e.Conn.Close()
}
