package clients

import (
	"crypto/tls"
	"net"
	"net/netip"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/internal/proxied"
)

// Proxies are the hosts whose connections start with a PROXY protocol header.
type Proxies struct {
	From []string `hcl:"from,required" form:"prefix"`
}

// Wrap returns a listener that reports the addresses of the proxies' clients. It calls rejected for
// each connection of a proxy without a valid header. If p is nil, it returns l.
func (p *Proxies) Wrap(l net.Listener, rejected func(peer string, err error)) net.Listener {
	if p == nil {
		return l
	}
	return proxied.Listen(l, func(peer netip.Addr) bool {
		return slices.ContainsFunc(p.From, func(from string) bool { return auth.MatchPrefix(peer, from) >= 0 })
	}, rejected)
}

// socketOf returns the connection beneath TLS and the PROXY protocol, and whether it leads to a proxy.
func socketOf(nc net.Conn) (socket net.Conn, viaProxy bool) {
	if secured, ok := nc.(*tls.Conn); ok {
		nc = secured.NetConn()
	}
	if c, ok := nc.(*proxied.Conn); ok {
		return c.NetConn(), true
	}
	return nc, false
}

// beyondProxy is the Delivery of a connection through a proxy. The proxy acknowledges bytes that it
// discards if it gives the node up, so only the client's responses show what has arrived.
type beyondProxy struct {
	acknowledged Delivery
	c            *Conn
}

// Delivered implements Delivery. A client that cannot be probed has only the acknowledged position.
func (d beyondProxy) Delivered() (fsm.Position, bool) {
	at, pending := d.acknowledged.Delivered()
	if confirmed, _, _ := d.c.confirmations.state(); d.c.probes() && !d.c.confirmations.ignored() && confirmed.Before(at) {
		return confirmed, pending
	}
	return at, pending
}
