package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// errNotReached marks an attempt in which no TCP connection came about.
var errNotReached = errors.New("not reachable")

// open connects and associates. A leader that cannot reach the switch tries a tunnel through each other
// node. A tunnel forwards only bytes, so facts and requests stay on the leader.
func (l *link) open(ctx context.Context, c *config) (*connection, error) {
	l.show(Connecting)
	if c.settings.SeparateServers && !l.isServer {
		return l.openServers(ctx, c)
	}
	if node := l.m.requiredTunnel(c.sw); node != "" {
		return l.openThroughIsland(ctx, c, node)
	}
	mayTunnel := l.mayTunnel(c)
	conn, err := l.openBy(ctx, c, "", l.m.dial, func(ctx context.Context) (net.Conn, error) {
		if mayTunnel { // leave time for a tunnel within the selection
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, c.settings.ConnectTimeout/2)
			defer cancel()
		}
		return l.m.dial(ctx, c.Address)
	})
	if err == nil || !errors.Is(err, errNotReached) || !mayTunnel {
		return conn, err
	}
	for _, node := range l.m.placer.TunnelNodes(c.Switch) {
		if ctx.Err() != nil {
			break
		}
		conn, tunnelErr := l.openBy(ctx, c, node, l.m.dialSiblingsThrough(node, c), func(ctx context.Context) (net.Conn, error) {
			return l.m.dialThrough(ctx, node, l.name, c.Address)
		})
		if tunnelErr == nil {
			l.m.log.Warn("switch unreachable from this node: tunnelling the link through another node", "link", l.name, "through", node, "reason", err)
			return conn, nil
		}
		if isWrongPassword(tunnelErr) {
			return nil, tunnelErr
		}
	}
	return nil, err
}

// mayTunnel reports whether the link may use any other node's path.
func (l *link) mayTunnel(c *config) bool {
	return l.m.leads() && c.sw.Island == ""
}

// openBy has the driver open the link. dial connects to the link's address, through node via if that is
// set, and dialOther to any other address.
func (l *link) openBy(ctx context.Context, c *config, via string, dialOther func(context.Context, string) (net.Conn, error), dial func(context.Context) (net.Conn, error)) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, c.settings.ConnectTimeout)
	defer cancel()
	d, err := l.m.driverOf(c)
	if err != nil {
		return nil, err
	}
	var reached atomic.Bool
	own := l.driverLink(c, via)
	own.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if address != c.Address {
			return dialOther(ctx, address)
		}
		nc, err := dial(ctx)
		reached.Store(reached.Load() || err == nil)
		if err == nil && via != "" {
			nc = tunnelled{nc, c.Address}
		}
		return nc, err
	}
	own.Reached = func() { reached.Store(true) }
	own.Trace = l.m.o.Trace.Link(d.TraceDecoder, c.Switch, l.name)
	conn, err := d.Open(ctx, own)
	if err == nil {
		l.m.noteLogin(l.name, nil)
		return newConnection(l, conn, c, via, own.Trace), nil
	}
	if !reached.Load() && !errors.As(err, new(passwordError)) {
		return nil, fmt.Errorf("%w: %w", errNotReached, err)
	}
	return nil, err
}

func (m *Manager) driverOf(c *config) (driver.Protocol, error) {
	d, ok := m.o.Drivers.Find(c.sw.Protocol)
	if !ok {
		return d, fmt.Errorf("no driver for protocol %q", c.sw.Protocol)
	}
	return d, nil
}

// driverLink describes the link to its driver, except for Dial, Reached and Trace.
func (l *link) driverLink(c *config, via string) *driver.Link {
	v := l.m.o.Group.View()
	own := &driver.Link{
		Name: l.name, Switch: c.Switch, Cluster: v.ClusterID(), Address: c.Address, Options: options(c.sw, c.Link), Application: c.settings.Application, Limits: c.settings.limits(),
		Password: l.presentPassword,
		State:    driverState{l.m, c.Switch, l.name}, CountAnomaly: func(what string) { l.m.metrics.frames.WithLabelValues(l.name, what).Inc() }, Logger: l.m.log,
	}
	own.Relay, own.MayObserve = messageRelay{l}, l.m.mayOverhear(c.Switch)
	own.Siblings, own.Shared, own.Via = l.siblingConns, &l.m.shared, via
	own.Observations = func() []*driver.Request { return l.m.overheard(c.Switch) }
	if l.isServer {
		forServer(own, driverState{l.m, c.Switch, l.name})
	}
	own.Files, own.TokenFile = l.m.o.Credentials.Files(c.Switch), l.m.o.Credentials.TokenFile(c.Switch)
	for o := range v.Links() { // by name
		if o.Switch == c.Switch {
			if o.Name == l.name {
				own.Own = len(own.Addresses)
			}
			own.Addresses = append(own.Addresses, o.Address)
		}
	}
	own.Alternatives = func() []string { return l.addressesBeside(c.Address) }
	own.Memory = &l.memory
	own.WrapTLS = l.certificates.Config
	return own
}

// passwordError is a password that this node cannot read. It says nothing about the path to the switch.
type passwordError struct{ error }

func (e passwordError) Unwrap() error { return e.error }

func (m *Manager) password(sw string) (string, error) {
	password, err := m.o.Credentials.Password(sw)
	if err != nil {
		return "", passwordError{err}
	}
	return password, nil
}

// addressesBeside returns the addresses of the switch's enabled links, except for one.
func (l *link) addressesBeside(own string) (addresses []string) {
	for _, sibling := range l.config.Load().siblings {
		if !sibling.Disabled && sibling.Address != own {
			addresses = append(addresses, sibling.Address)
		}
	}
	return addresses
}

// siblingConns returns the open connections of the switch's other links.
func (l *link) siblingConns() (conns []driver.Conn) {
	for _, c := range l.m.connections() {
		if c.link != l && l.sibling(c.link.name) {
			conns = append(conns, c.conn)
		}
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
