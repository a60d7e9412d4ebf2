package clients

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/prometheus/client_golang/prometheus"
)

// Deps is what a Listener needs of its node. All are required.
type Deps struct {
	Node     string // this node's ID
	Site     string // where it is
	Edge     bool   // it is an edge: see leaderless.go
	Boot     string // this process's; empty: nobody asks which one holds a session
	Log      proposer.Log
	Replica  Replica
	Role     Role
	Nodes    Nodes
	Known    []auth.Known // clients that this node's file names
	Progress *Progress
	Gaps     *Gaps              // of all listeners of the node
	Backlog  *Backlog           // the same
	Turns    Turns              // the same; may be nil
	Notices  *connlimit.Notices // of peers that were refused
	Metrics  prometheus.Registerer
	Pressure *Pressure
	Failover *failover.Recorder // keeps the trace of a takeover
	// Protocols has the traits of the link protocols that authorisation needs.
	Protocols auth.Protocols
	// Forgets tells whether a switch of a protocol may lose calls without a word: it is asked
	// for each snapshot.
	Forgets func(protocol string) bool
	Vault   *secret.Vault // has the secret values of relayed messages; may be nil
	Trace   *trace.Ring   // keeps what is said; may be nil
	Logger  hclog.Logger
	// Excluded reports whether the majority goes on without a silent node. May be nil.
	Excluded func(ctx context.Context, node string) bool
	// Offline reports whether a node says that it has stopped serving clients. May be nil.
	Offline func(ctx context.Context, node string) bool
	// Dismissals is the same for all listeners of the process. May be nil.
	Dismissals Dismissals
	// Crossings is the same for all listeners of the process. May be nil.
	Crossings *Crossings
	// Activity records connections and rejections. May be nil.
	Activity *activity.Register
}

// Listener serves the clients of one switch at one address.
type Listener struct {
	kind  activity.Kind
	place Place
	serve Serve
	o     Options
	d     Deps
	log   hclog.Logger
	speak func(*Conn) Dialect
	said  *trace.Protocol
	count *Count
	known []*fsm.Client                 // that this node's file names
	tls   *tlsfiles.Latest[*tls.Config] // nil: the listener speaks plain TCP
	tasks sync.WaitGroup                // connections, and what is proposed after they ended

	dispatcher *dispatcher
	departures *lru.Cache[string, departure] // by the connection's nonce

	probing sync.Mutex // guards vital, and is held during a node's probe
	vital   map[string]vital

	mu        sync.Mutex
	conns     map[*Conn]struct{}
	refused   map[string]refusal               // unknown clients, with their last attempt
	delivered *lru.Cache[uint64, fsm.Position] // by session: up to where this node delivered, to count what is repeated
}

// New returns a Listener for a protocol. speak creates each connection's Dialect, and serve selects the nodes
// that serve. said decodes the protocol's traces; with nil, none are recorded.
func New(protocol string, at Place, serve Serve, o Options, d Deps, said *trace.Protocol, speak func(*Conn) Dialect) (*Listener, error) {
	delivered, _ := lru.New[uint64, fsm.Position](4096) // sessions
	departures, _ := lru.New[string, departure](maxDepartures)
	count, err := NewCount(d.Metrics, protocol, at.Name)
	if err != nil {
		return nil, fmt.Errorf("metrics of listener %q: %w", at.Name, err)
	}
	l := &Listener{
		place: at, serve: serve, o: o, d: d, log: d.Logger.With("listener", at.Name, "switch", at.Switch), speak: speak, said: said, count: count,
		conns: make(map[*Conn]struct{}), vital: make(map[string]vital), refused: make(map[string]refusal), delivered: delivered,
		dispatcher: newDispatcher(), departures: departures, kind: activity.Kind(protocol),
	}
	for _, k := range d.Known {
		l.known = append(l.known, k.Setup())
	}
	return l, l.secure()
}

// Serve accepts clients until ctx ends. It then closes ln and their connections, and waits for its goroutines.
func (l *Listener) Serve(ctx context.Context, ln net.Listener) error {
	ln = l.place.Proxies.Wrap(ln, func(peer string, err error) { l.bad(peer, "PROXY header", err) })
	defer ln.Close()
	stop := context.AfterFunc(ctx, func() { _ = ln.Close() })
	defer stop()
	defer l.tasks.Wait()
	conns, cancel := context.WithCancel(ctx)
	defer cancel()
	l.tasks.Go(func() { l.dispatch(conns) })
	l.tasks.Go(func() { l.detachDeparted(conns) })
	for delay := time.Duration(0); ; {
		nc, err := ln.Accept()
		switch {
		case err == nil:
			delay = 0
			l.accept(conns, nc)
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("listener %s: %w", l.place.Name, err)
		default: // out of descriptors, say: others go on
			delay = min(max(2*delay, 5*time.Millisecond), time.Second)
			l.log.Warn("cannot accept a client connection", "error", err, "again_in", delay.String())
			select {
			case <-time.After(delay):
			case <-ctx.Done():
			}
		}
	}
}

// accept starts a connection. At a limit, it evicts another or rejects the new one.
func (l *Listener) accept(ctx context.Context, nc net.Conn) {
	l.count.connections.Inc()
	if l.tls != nil {
		nc = tls.Server(nc, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return l.tls.Now(), nil }})
	}
	c := newConn(ctx, l, nc)
	l.mu.Lock()
	old, err := l.room(c.slot.host)
	switch {
	case old != nil:
		old.slot.evict()
		delete(l.conns, old)
	case err != nil:
		l.mu.Unlock()
		c.tasks.cancel()
		c.Bad("too many clients", err)
		_ = nc.Close()
		return
	}
	l.conns[c] = struct{}{}
	l.mu.Unlock()
	l.count.open.Inc()
	l.tasks.Go(func() {
		c.run()
		c.access.listing.close()
		l.mu.Lock()
		delete(l.conns, c)
		l.mu.Unlock()
		l.count.open.Dec()
	})
}

// bad counts input that was refused and logs it once per peer and reason.
func (l *Listener) bad(peer, reason string, err error) {
	l.count.bad.WithLabelValues(reason).Inc()
	if l.d.Notices.Due(peer, reason) {
		l.log.Warn("input refused; repeats from this peer are only counted", "peer", peer, "reason", reason, "error", err)
	}
}

// refuse counts what a client may not do and logs it once per peer and reason.
func (l *Listener) refuse(c *Conn, reason, why string) {
	c.noteRejection(why)
	l.count.refused.WithLabelValues(reason).Inc()
	if l.d.Notices.Due(c.slot.addr, reason) {
		l.log.Warn("client refused; repeats are only counted", "peer", c.slot.addr, "client", c.client.Name, "reason", reason, "why", why)
	}
}

// peerOf returns what is known of a peer before its first message.
func (l *Listener) peerOf(nc net.Conn) auth.Peer {
	p := auth.Peer{Listener: l.place.Name, Switch: l.place.Switch}
	if a, err := netip.ParseAddrPort(nc.RemoteAddr().String()); err == nil {
		p.Address = a.Addr().Unmap()
	}
	return p
}
