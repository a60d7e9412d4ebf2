package connlimit

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
)

// Host tells hosts apart by their addresses. Of IPv6 one has as many as it likes: all of a
// network of 64 bits count as one.
func Host(address string) string {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return address
	}
	ip := at.Addr().Unmap().WithZone("")
	if ip.Is6() {
		network, _ := ip.Prefix(64)
		return network.String()
	}
	return ip.String()
}

// Bounded is a listener with at most so many connections open. A further one takes the place of
// one from the host that has the most, so that nobody shuts others out; but not of one that is kept.
func Bounded(l net.Listener, most int) net.Listener { return &listener{Listener: l, most: most} }

type listener struct {
	net.Listener
	most int

	mu   sync.Mutex
	open []*conn // oldest first
}

type conn struct {
	net.Conn
	host     string
	l        *listener
	answered atomic.Bool // something was sent on it
	kept     atomic.Bool
}

// Keep keeps a Bounded listener's connection from having to leave for another one: its server knows who is
// on the other side.
func Keep(c net.Conn) {
	if t, ok := c.(interface{ NetConn() net.Conn }); ok { // TLS
		c = t.NetConn()
	}
	if c, ok := c.(*conn); ok {
		c.kept.Store(true)
	}
}

// Accept waits for the next connection that there is room for.
func (l *listener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &conn{Conn: nc, host: Host(nc.RemoteAddr().String()), l: l}
		leaves := l.add(c)
		if leaves != nil {
			_ = leaves.Close()
		}
		if leaves != c {
			return c, nil
		}
	}
}

// add says which connection has to leave for a new one, if any: the new one itself if its host
// has the most and all of them were answered.
func (l *listener) add(c *conn) *conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = append(l.open, c)
	if len(l.open) <= l.most {
		return nil
	}
	count := make(map[string]int)
	for _, o := range l.open {
		if !o.kept.Load() { // the new one isn't
			count[o.host]++
		}
	}
	greediest := c.host
	for _, o := range l.open { // of several the one that was here first
		if count[o.host] > count[greediest] {
			greediest = o.host
		}
	}
	its := func(o *conn) bool { return o.host == greediest && !o.kept.Load() }
	i := slices.IndexFunc(l.open, func(o *conn) bool { return its(o) && !o.answered.Load() })
	if i < 0 {
		i = slices.IndexFunc(l.open, its)
	}
	return l.open[i]
}

func (c *conn) Write(b []byte) (int, error) {
	c.answered.Store(true)
	return c.Conn.Write(b)
}

func (c *conn) Close() error {
	err := c.Conn.Close()
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.open = slices.DeleteFunc(c.l.open, func(o *conn) bool { return o == c })
	return err
}
