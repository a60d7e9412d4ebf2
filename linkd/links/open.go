package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"

	"github.com/holdline/holdline/linkd/links/driver"
)

// errNotReached marks an attempt in which no TCP connection came about.
var errNotReached = errors.New("not reachable")

// open connects and associates. A leader that cannot reach the switch tries a tunnel through each other
// node. A tunnel forwards only bytes, so facts and requests stay on the leader.
func (l *link) open(ctx context.Context, c *config) (driver.Conn, error) {
	l.set(Connecting, 0)
	if c.settings.SeparateServers && !l.isServer {
		return l.openServers(ctx, c)
	}
	if alone := c.sw.Island; alone != "" && alone != l.m.o.NodeID {
		return l.openThrough(ctx, c, alone)
	}
	relays := l.m.o.Relay != nil && l.m.leads() && c.sw.Island == ""
	conn, err := l.openBy(ctx, c, "", l.m.dial, func(ctx context.Context) (net.Conn, error) {
		if relays { // leave time for a tunnel within the selection
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, c.settings.ConnectTimeout/2)
			defer cancel()
		}
		return l.m.dial(ctx, c.Address)
	})
	if err == nil || !errors.Is(err, errNotReached) || !relays {
		return conn, err
	}
	for _, node := range l.m.tunnelNodes(c.Switch) {
		if ctx.Err() != nil {
			break
		}
		way := l.name + " " + c.Address // that node's state may still have an older address
		conn, far := l.openBy(ctx, c, node, l.m.dialSiblingsThrough(node, c), func(ctx context.Context) (net.Conn, error) { return l.m.o.Relay(ctx, node, way) })
		if far == nil {
			l.m.log.Warn("switch unreachable from this node: tunnelling the link through another node", "link", l.name, "through", node, "reason", err)
			l.via(node)
			return conn, nil
		}
	}
	return nil, err
}

// dialSiblingsThrough returns a tunnelled link's dialer for other addresses than its own. The path to the
// switch's other links has usually failed too, and BroadWorks' dead channels can be deleted only there.
func (m *Manager) dialSiblingsThrough(node string, c *config) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		for _, sibling := range c.siblings {
			if sibling.Address != address {
				continue
			}
			if conn, err := m.o.Relay(ctx, node, sibling.Name+" "+address); err == nil {
				return tunnelled{conn, address}, nil
			}
		}
		return m.dial(ctx, address)
	}
}

func (l *link) via(node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.info.Via = node
}

// openBy has the driver open the link. dial connects to the link's address, through node via if that is
// set, and dialOther to any other address.
func (l *link) openBy(ctx context.Context, c *config, via string, dialOther func(context.Context, string) (net.Conn, error), dial func(context.Context) (net.Conn, error)) (driver.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	v := l.m.o.Replica.View()
	d, ok := l.m.o.Drivers.Find(c.sw.Protocol, v.Level())
	if !ok {
		return nil, fmt.Errorf("no driver for protocol %q", c.sw.Protocol)
	}
	var reached atomic.Bool
	own := &driver.Link{
		Name: l.name, Switch: c.Switch, Cluster: v.ClusterID(), Address: c.Address, Options: options(c.sw, c.Link), Application: c.settings.Application, Limits: c.settings.limits(),
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if address != c.Address {
				return dialOther(ctx, address)
			}
			nc, err := dial(ctx)
			reached.Store(reached.Load() || err == nil)
			if err == nil && via != "" {
				nc = tunnelled{nc, c.Address}
			}
			return nc, err
		},
		Password: func() (string, error) { return l.m.password(c.Switch) },
		State:    driverState{l.m, c.Switch, l.name}, Odd: func(what string) { l.m.metrics.frames.WithLabelValues(l.name, what).Inc() }, Logger: l.m.log,
	}
	own.Relay, own.MayOverhear = &linkRelay{l: l}, l.m.mayOverhear(c.Switch)
	own.Siblings, own.Shared, own.Via = l.siblingConns, &l.m.shared, via
	own.Reached = func() { reached.Store(true) }
	own.Overheard = func() []*driver.Order { return l.m.overheard(c.Switch) }
	if l.isServer {
		forServer(own, driverState{l.m, c.Switch, l.name})
	}
	if l.m.o.Files != nil {
		own.Files = l.m.o.Files(c.Switch)
	}
	l.mu.Lock()
	l.trace = l.m.o.Trace.Link(d.Said, c.Switch, l.name)
	own.Trace = l.trace
	l.mu.Unlock()
	for o := range v.Links() { // by name
		if o.Switch == c.Switch {
			if o.Name == l.name {
				own.Own = len(own.Addresses)
			}
			own.Addresses = append(own.Addresses, o.Address)
		}
	}
	if own.Memory = &l.memory; l.m.o.TokenFile != nil {
		own.TokenFile = l.m.o.TokenFile(c.Switch)
	}
	conn, err := d.Open(ctx, own)
	if err == nil {
		l.m.noteLogin(l.name, nil)
	}
	if err != nil && !reached.Load() && !errors.As(err, new(passwordError)) {
		return nil, fmt.Errorf("%w: %w", errNotReached, err)
	}
	return conn, err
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

func (switchAddress) Network() string  { return "tcp" }
func (a switchAddress) String() string { return string(a) }

// passwordError is a password that this node cannot read. It says nothing about the path to the switch.
type passwordError struct{ error }

func (e passwordError) Unwrap() error { return e.error }

func (m *Manager) password(sw string) (string, error) {
	password, err := m.o.Password(sw)
	if err != nil {
		return "", passwordError{err}
	}
	return password, nil
}

// siblingConns returns the open connections of the switch's other links.
func (l *link) siblingConns() (conns []driver.Conn) {
	for _, o := range l.m.all() {
		o.mu.Lock()
		if o != l && o.conn != nil && l.sibling(o.name) {
			conns = append(conns, o.conn)
		}
		o.mu.Unlock()
	}
	return conns
}

// dial connects to a switch. The connection ends with a TCP reset, however this process ends. Otherwise
// the kernel could retransmit an abandoned request for minutes. A reset also discards unread data, so a
// driver waits for a response before Close if it needs its last message read.
func (m *Manager) dial(ctx context.Context, address string) (net.Conn, error) {
	c, err := m.o.Dial(ctx, address)
	if tcp, ok := c.(interface{ SetLinger(seconds int) error }); ok && err == nil {
		if err = tcp.SetLinger(0); err != nil {
			c.Close()
			return nil, fmt.Errorf("configure the connection to close with a TCP reset: %w", err)
		}
	}
	return c, err
}

// DialFor opens the far end of a tunnel for a leader that cannot reach the switch. way is the link's name
// and its address, separated by a space.
func (m *Manager) DialFor(ctx context.Context, from, way string) (net.Conn, error) {
	if m.o.Edge {
		return nil, fmt.Errorf("node %s is an edge, and tunnels no links", m.o.NodeID)
	}
	link, address, _ := strings.Cut(way, " ")
	v := m.o.Replica.View()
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
	if c, err = m.relays.add(c); err != nil {
		return nil, err
	}
	m.log.Info("tunnelling a link for another node", "link", link, "for", from)
	return c, nil
}
