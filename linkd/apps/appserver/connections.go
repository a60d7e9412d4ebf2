package appserver

import (
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"

	"github.com/holdline/holdline/transport/lib/connlimit"
)

// spareConnections stay free for clients that have not authenticated yet.
const spareConnections = otherConnections / 10

// connections shares a listener's connections between its clients. A connection counts for its host,
// and then for the client of its last request. Room is made by closing idle connections, which an HTTP
// client opens again when it needs them, so a client that leaks them keeps working.
type connections struct {
	total, each int
	reached     func(share string) // a client has lost a connection, or was refused one

	mu     sync.Mutex
	owners map[net.Conn]*owner
	shares map[string]*owner
}

// owner is a client or a host with open connections.
type owner struct {
	share string
	open  int
	idle  []net.Conn // the longest idle first
}

func newConnections(o Options, reached func(share string)) *connections {
	return &connections{
		total: o.MaxStreams + otherConnections - spareConnections, each: o.connectionsPerClient(), reached: reached,
		owners: make(map[net.Conn]*owner), shares: make(map[string]*owner),
	}
}

func (o Options) connectionsPerClient() int {
	return min(o.MaxStreamsPerClient, o.MaxStreams) + otherConnections/2
}

// track is the server's ConnState.
func (cs *connections) track(c net.Conn, state http.ConnState) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	switch o := cs.owners[c]; {
	case state == http.StateNew:
		cs.add(c, connlimit.Host(c.RemoteAddr().String()))
	case o == nil: // it was closed to make room
	case state == http.StateIdle:
		o.setBusy(c)
		o.idle = append(o.idle, c)
	case state == http.StateActive:
		o.setBusy(c)
	default:
		cs.remove(c)
	}
}

// assign counts a connection with a request for a client, and reports whether it is within its share.
func (cs *connections) assign(c net.Conn, share string) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	o := cs.owners[c]
	if o != nil && o.share != share {
		cs.remove(c)
		o = cs.add(c, share)
	}
	if o == nil || o.open <= cs.each {
		return true
	}
	cs.reached(share)
	return cs.closeIdle(o)
}

func (cs *connections) add(c net.Conn, share string) *owner {
	o := cs.shares[share]
	if o == nil {
		o = &owner{share: share}
		cs.shares[share] = o
	}
	o.open++
	if cs.owners[c] = o; len(cs.owners) > cs.total {
		most := cs.mostIdle()
		if len(most.idle) > spareConnections { // else the listener is full of streams
			cs.reached(most.share)
		}
		cs.closeIdle(most)
	}
	return o
}

func (cs *connections) remove(c net.Conn) {
	o := cs.owners[c]
	delete(cs.owners, c)
	o.setBusy(c)
	if o.open--; o.open == 0 {
		delete(cs.shares, o.share)
	}
}

func (cs *connections) mostIdle() (most *owner) {
	for _, o := range cs.shares {
		if most == nil || len(o.idle) > len(most.idle) {
			most = o
		}
	}
	return most
}

// closeIdle closes an owner's longest idle connection, and reports whether it had one.
func (cs *connections) closeIdle(o *owner) bool {
	if len(o.idle) == 0 {
		return false
	}
	c := o.idle[0]
	cs.remove(c)
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn() // a TLS alert could block
	}
	_ = c.Close() // fails only if it is closed already
	return true
}

func (o *owner) setBusy(c net.Conn) {
	if i := slices.Index(o.idle, c); i >= 0 {
		o.idle = slices.Delete(o.idle, i, i+1)
	}
}

// closeAfterResponse makes the client open another connection for its next request, so that a load
// balancer chooses a node again. On HTTP/2, the connection's other requests still finish.
func closeAfterResponse(w http.ResponseWriter) {
	w.Header().Set("Connection", "close")
}
