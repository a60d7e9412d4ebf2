package raftnet

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"golang.org/x/sync/semaphore"
)

// Config says who a Port is and what it stands on. Zero values of limits and
// time limits mean their defaults.
type Config struct {
	NodeID string // 1..255 bytes
	BootID string // 1..255 bytes; empty: drawn at random
	// Disk names the disk that this node's Raft writes to; empty: it has no name. A Raft
	// stream that was meant for another one is refused: Raft's calls name no addressee, and
	// one that lost its disk would answer them, and vote.
	Disk string

	// Listener accepts plain connections; the Port owns it and closes it.
	Listener net.Listener
	// Advertise is the address by which other nodes reach this one, host:port.
	// Empty: the listener's.
	Advertise string
	// Dial opens a plain connection. Nil: TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)

	// TLS or Secret, if one is set, is required of every connection in both directions.
	TLS    *TLSFiles
	Secret *SecretFrom
	// Open takes and makes connections without TLS, too, where the other end has neither:
	// so that a cluster can be given a secret node by node.
	Open bool
	// IsPeer says whether a node may connect and be connected to. Nil: any
	// node that passes TLS (or any at all without TLS).
	IsPeer func(nodeID string) bool
	// NodeAt names the node that must answer at an address; empty if any peer
	// may. Nil: any peer may.
	NodeAt func(address string) string
	// Detours may be nil: all connections are direct then.
	Detours Detours
	// DetourAfter returns how long the direct path to an address must have failed before a detour
	// replaces it. The least is 300 ms, which also applies if DetourAfter is nil.
	DetourAfter func(address string) time.Duration

	HandshakeTimeout time.Duration // TLS and hello together; default 5 s
	IdleTimeout      time.Duration // a peer connection without a frame for so long is closed; pinged at a third of it; default 10 s
	MaxPending       int           // connections within their handshake; beyond, the oldest is closed; default 64
	MaxConns         int           // accepted connections past their handshake; default 256
	MaxCalls         int           // unanswered calls on one accepted connection; beyond, answered "busy"; default 1,024
	MaxCallBytes     int64         // bytes of calls in progress on all accepted connections; beyond, answered "busy"; default 64 MiB

	Logger hclog.Logger // nil: none
}

func (c *Config) setDefaults() error {
	if c.Listener == nil {
		return errors.New("raftnet: no listener: set Config.Listener")
	}
	if c.BootID == "" {
		c.BootID = fmt.Sprintf("%016x", rand.Uint64())
	}
	for _, name := range []string{c.NodeID, c.BootID} {
		if len(name) < 1 || len(name) > maxName {
			return fmt.Errorf("raftnet: node ID %q and boot ID %q must have 1 to %d bytes", c.NodeID, c.BootID, maxName)
		}
	}
	if c.Dial == nil {
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	if c.IsPeer == nil {
		c.IsPeer = func(string) bool { return true }
	}
	if c.NodeAt == nil {
		c.NodeAt = func(string) string { return "" }
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	c.HandshakeTimeout = orDefault(c.HandshakeTimeout, 5*time.Second)
	c.IdleTimeout = orDefault(c.IdleTimeout, 10*time.Second)
	c.MaxPending = orDefault(c.MaxPending, 64)
	c.MaxConns = orDefault(c.MaxConns, 256)
	c.MaxCalls = orDefault(c.MaxCalls, 1024)
	c.MaxCallBytes = orDefault(c.MaxCallBytes, 64<<20)
	return nil
}

// keepAlive ends Raft streams of a host that is gone without a word: Raft's
// transport reads the streams that it accepted without a deadline.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 3}

func keepOpen(raw net.Conn) {
	if tcp, ok := raw.(*net.TCPConn); ok {
		tcp.SetKeepAliveConfig(keepAlive) // best effort
		retransmitEvenly(tcp)
	}
}

func orDefault[T int | int64 | time.Duration](v, def T) T {
	if v <= 0 {
		return def
	}
	return v
}

// Peer is the node at the other end of a connection, as its hello and, with
// TLS, its certificate say.
type Peer struct {
	NodeID  string
	BootID  string
	Address string // of the connection's far end
}

// Port is one node's listening port for all traffic between nodes.
type Port struct {
	cfg Config
	ids *identity // nil without TLS

	ctx     context.Context
	stop    context.CancelFunc
	wg      sync.WaitGroup
	waiting pending

	raft      *streamLayer
	streamEnd atomic.Pointer[func(Peer)]

	reacher   atomic.Pointer[Reacher]
	handlers  sync.Map // handled, by method
	callBytes *semaphore.Weighted

	began    time.Time
	contacts sync.Map // *contact by node ID

	established atomic.Int64 // accepted connections past their handshake

	mu      sync.Mutex
	stats   Stats
	dialed  map[string]*dialing // connections for calls to other nodes, by address
	paths   map[string]*path    // in use, by address without the disk
	notices *connlimit.Notices  // of far ends that were refused
}

// New starts to accept connections on cfg.Listener. Close ends it.
func New(cfg Config) (*Port, error) {
	if err := cfg.setDefaults(); err != nil {
		return nil, err
	}
	p := &Port{cfg: cfg, began: time.Now(), callBytes: semaphore.NewWeighted(cfg.MaxCallBytes), dialed: make(map[string]*dialing), notices: connlimit.NewNotices(1024)}
	p.paths = make(map[string]*path)
	var err error
	if p.ids, err = cfg.identify(); err != nil {
		return nil, err
	}
	p.ctx, p.stop = context.WithCancel(context.Background())
	p.raft = newStreamLayer(p)
	p.wg.Go(p.accept)
	return p, nil
}

// NodeID is the ID that this port gives in its hellos.
func (p *Port) NodeID() string { return p.cfg.NodeID }

// BootID is the boot ID that this port gives in its hellos.
func (p *Port) BootID() string { return p.cfg.BootID }

// Close closes the listener and every connection, ends the contexts of running
// handlers and waits for all goroutines of the port. Close it before
// raft.Shutdown: Raft's transport reads its streams without a deadline.
func (p *Port) Close() error {
	p.mu.Lock() // so that no path starts its goroutines during the wait
	p.stop()    // closes the connections
	p.mu.Unlock()
	err := p.cfg.Listener.Close()
	p.raft.Close()
	p.wg.Wait()
	if err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("raftnet: close the listener: %w", err)
	}
	return nil
}

// accept never shakes hands itself: one slow client would keep all others out.
func (p *Port) accept() {
	var delay time.Duration
	for {
		raw, err := p.cfg.Listener.Accept()
		if err != nil {
			if p.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			delay = min(max(2*delay, 5*time.Millisecond), time.Second)
			p.cfg.Logger.Error("cannot accept a connection on the Raft port", "error", err, "again_in", delay)
			select {
			case <-time.After(delay):
				continue
			case <-p.ctx.Done():
				return
			}
		}
		delay = 0
		keepOpen(raw)
		p.count(func(s *Stats) { s.Accepted++ })
		if oldest := p.waiting.add(raw, p.cfg.MaxPending); oldest != nil {
			oldest.Close()
			p.refuse(oldest, reasonCrowded, nil)
		}
		p.wg.Go(func() { p.greet(raw) })
	}
}

// pending holds accepted connections within their handshake, oldest first.
type pending struct {
	mu    sync.Mutex
	conns []net.Conn
}

// add returns a connection if there are now more than limit; the caller closes it. It is the
// oldest of the host that has the most: a silent connection gives way to a speaking one, and
// one host's flood to nobody else's.
func (w *pending) add(c net.Conn, limit int) (oldest net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns = append(w.conns, c)
	if len(w.conns) <= limit {
		return nil
	}
	count, most := make(map[string]int), 0
	for _, c := range w.conns {
		count[farHost(c)]++
		most = max(most, count[farHost(c)])
	}
	i := slices.IndexFunc(w.conns, func(c net.Conn) bool { return count[farHost(c)] == most })
	oldest = w.conns[i]
	w.conns = slices.Delete(w.conns, i, i+1)
	return oldest
}

// remove reports false if c had been pushed out.
func (w *pending) remove(c net.Conn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	i := slices.Index(w.conns, c)
	if i >= 0 {
		w.conns = slices.Delete(w.conns, i, i+1)
	}
	return i >= 0
}
