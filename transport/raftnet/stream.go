package raftnet

import (
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft returns the port's Raft streams, for raft.NewNetworkTransportWithConfig.
// Closing it ends Raft streams only; the port goes on serving peer calls.
func (p *Port) Raft() raft.StreamLayer { return p.raft }

// OnRaftStreamEnd sets the function that is called each time the far end closes
// or loses a Raft stream that it had opened to this node: a leader that dies
// ends all of its streams at once, so expect several calls. It is not called for
// streams that this node closes, or that were never used. It runs on Raft's own goroutine and must return
// at once.
func (p *Port) OnRaftStreamEnd(f func(Peer)) { p.streamEnd.Store(&f) }

// RaftPeers are the far ends of the Raft streams that others have open to this
// node.
func (p *Port) RaftPeers() []Peer {
	p.raft.mu.Lock()
	defer p.raft.mu.Unlock()
	var peers []Peer
	for s := range p.raft.open {
		if s.accepted {
			peers = append(peers, s.peer)
		}
	}
	return peers
}

// streamLayer implements raft.StreamLayer on a port.
type streamLayer struct {
	port  *Port
	ctx   context.Context // ends with the layer, and with the port
	end   context.CancelFunc
	ready chan *stream
	// spares has a chan *conn for each address that Preconnect has lately been called with.
	spares sync.Map

	mu   sync.Mutex
	open map[*stream]struct{}
}

func newStreamLayer(p *Port) *streamLayer {
	l := &streamLayer{port: p, ready: make(chan *stream), open: make(map[*stream]struct{})}
	l.ctx, l.end = context.WithCancel(p.ctx)
	return l
}

// serve hands an accepted stream to Raft and waits for its end.
func (l *streamLayer) serve(c *conn) {
	s := l.track(c, true)
	if s == nil {
		return
	}
	l.port.count(func(s *Stats) { s.RaftStreams++ })
	defer l.port.count(func(s *Stats) { s.RaftStreams-- })
	defer s.Close()
	limit := time.NewTimer(l.port.cfg.HandshakeTimeout)
	defer limit.Stop()
	select {
	case l.ready <- s:
		<-s.ctx.Done()
	case <-limit.C: // Raft's transport isn't accepting
	case <-l.ctx.Done():
	}
}

// track makes a stream of a connection; nil if the layer is closed.
func (l *streamLayer) track(c *conn, accepted bool) *stream {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		c.Close()
		return nil
	}
	s := &stream{conn: c, layer: l, accepted: accepted}
	s.ctx, s.end = context.WithCancel(l.ctx)
	l.open[s] = struct{}{}
	return s
}

// Accept implements net.Listener.
func (l *streamLayer) Accept() (net.Conn, error) {
	select {
	case s := <-l.ready:
		return s, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close ends all Raft streams in both directions.
func (l *streamLayer) Close() error {
	l.mu.Lock()
	l.end()
	open := slices.Collect(maps.Keys(l.open))
	l.mu.Unlock()
	for _, s := range open {
		s.Close()
	}
	return nil
}

// Addr is the address that other nodes use.
func (l *streamLayer) Addr() net.Addr {
	own := l.port.cfg.Listener.Addr()
	at := l.port.cfg.Advertise
	if at == "" {
		at = own.String()
	}
	return advertised{own.Network(), JoinDisk(at, l.port.cfg.Disk)}
}

type advertised struct{ network, address string }

func (a advertised) Network() string { return a.network }
func (a advertised) String() string  { return a.address }

// Dial implements raft.StreamLayer.
func (l *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx := l.port.ctx
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	c, err := l.spareOrNew(ctx, string(address))
	if err != nil {
		return nil, err
	}
	if s := l.track(c, false); s != nil {
		return s, nil
	}
	return nil, ErrClosed
}

// stream is one Raft stream.
type stream struct {
	*conn
	layer    *streamLayer
	accepted bool
	ctx      context.Context // ends with Close, and with the layer
	end      context.CancelFunc
	told     sync.Once
	used     bool // Read has returned data
}

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.conn.Read(b)
	s.used = s.used || n > 0
	if err != nil && s.accepted && s.used && !errors.Is(err, os.ErrDeadlineExceeded) && s.ctx.Err() == nil {
		s.told.Do(s.reportEnd)
	}
	return n, err
}

func (s *stream) reportEnd() {
	p := s.layer.port
	p.count(func(s *Stats) { s.StreamEnds++ })
	if f := p.streamEnd.Load(); f != nil {
		(*f)(s.peer)
	}
}

func (s *stream) Close() error {
	s.end()
	s.layer.mu.Lock()
	delete(s.layer.open, s)
	s.layer.mu.Unlock()
	return s.conn.Close()
}
