package sipnet

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

// stream is a connection over TCP or TLS.
type stream struct {
	peer Peer
	out  *outbox
	ctx  context.Context
	end  context.CancelFunc
	port *Port
}

// begin keeps a connection, or opens one if there is none. It gives nil if the port is closed.
func (p *Port) begin(peer Peer, nc net.Conn) *stream {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx == nil {
		if nc != nil {
			_ = nc.Close()
		}
		return nil
	}
	if old := p.streams[peer]; old != nil && nc == nil {
		return old
	}
	s := &stream{peer: peer, out: newOutbox(nc == nil), port: p}
	s.ctx, s.end = context.WithCancel(p.ctx)
	p.streams[peer] = s
	p.tasks.Go(func() {
		if nc = s.ready(nc); nc != nil {
			defer nc.Close()
			defer context.AfterFunc(s.ctx, func() { _ = nc.Close() })()
			p.tasks.Go(func() { s.write(nc) })
			p.read(s, nc)
		}
		p.forget(s)
		s.out.close()
	})
	return s
}

// ready dials if there is no connection, and goes through TLS's handshake if that is spoken.
func (s *stream) ready(nc net.Conn) net.Conn {
	ctx, cancel := context.WithTimeout(s.ctx, writeLimit)
	defer cancel()
	if nc == nil {
		nc, err := new(net.Dialer).DialContext(ctx, "tcp", s.peer.Address.String())
		if err != nil {
			s.port.o.Bad(s.peer, Unreachable, err)
			return nil
		}
		return nc
	}
	if secured, ok := nc.(*tls.Conn); ok && secured.HandshakeContext(ctx) != nil {
		_ = nc.Close()
		return nil
	}
	return nc
}

func (p *Port) forget(s *stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.streams[s.peer] == s {
		delete(p.streams, s.peer)
	}
	s.end()
}

// send queues a message.
func (s *stream) send(l letter) error {
	err := s.out.put(l)
	if errors.Is(err, errBacklog) {
		s.port.o.Bad(s.peer, TooSlow, err)
	}
	return err
}

func (s *stream) write(nc net.Conn) {
	defer s.end()
	if err := s.out.drain(nc, s.ctx.Done()); errors.Is(err, os.ErrDeadlineExceeded) {
		s.port.o.Bad(s.peer, TooSlow, errors.New("the peer has stopped reading"))
	}
}

// read receives messages until the connection ends. It may be silent for as long as it likes, but
// not in the middle of a message.
func (p *Port) read(s *stream, nc net.Conn) {
	parser := p.parser.NewSIPStream()
	defer parser.Close()
	buf, partial := make([]byte, 4<<10), false
	var alive pings
	for {
		n, err := nc.Read(buf)
		if err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				p.o.Bad(s.peer, TooSlow, errors.New("timeout while reading a partly received message"))
			}
			return
		}
		whole := false
		err = guard(func() error {
			_, _ = parser.Write(buf[:n]) // it never fails
			for {
				if !partial || whole { // between messages
					for range alive.skip(parser.Buffer()) {
						_ = s.send(letter{text: []byte(pong)}) // a full queue is reported by send
					}
					if parser.Buffer().Len() == 0 {
						return nil
					}
				}
				m, _, err := parser.ParseNext()
				if err == nil {
					whole = true
					err = p.take(m, s.peer)
				}
				if err != nil {
					return err
				}
			}
		})
		switch goesOn := errors.Is(err, io.ErrUnexpectedEOF); {
		case err == nil:
			partial = false
			_ = nc.SetReadDeadline(time.Time{})
		case !goesOn:
			p.o.Bad(s.peer, Unreadable, err)
			return
		case !partial || whole:
			partial = true
			_ = nc.SetReadDeadline(time.Now().Add(messageLimit))
		}
	}
}
