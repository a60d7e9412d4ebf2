package host

import (
	"net"
	"time"
)

// A Port is where the clients of one link connect. A fault can make it refuse them for a time.
type Port struct {
	Number int // from 1
	// Relisten opens the port again after it refused connections. Without it a port that refuses accepts and closes at once.
	Relisten func(port int) (net.Listener, error)

	s        *Switch
	listener net.Listener
	serve    func(net.Listener)
	refuses  bool
}

// NewPort makes a port; serve takes connections from a listener until that is closed.
func (s *Switch) NewPort(number int, l net.Listener, relisten func(int) (net.Listener, error), serve func(net.Listener)) *Port {
	s.links = max(s.links, number)
	return &Port{Number: number, Relisten: relisten, s: s, listener: l, serve: serve}
}

// Open begins to take connections.
func (p *Port) Open() {
	l := &gate{p.listener, p}
	p.s.Work.Go(func() { p.serve(l) })
}

// Close ends the port for good.
func (p *Port) Close() {
	if p.listener != nil {
		p.listener.Close()
	}
}

// Refuse makes the port refuse connections for a time, 0 = not at all.
func (p *Port) Refuse(d time.Duration) {
	if p.refuses || d <= 0 {
		return
	}
	p.refuses = true
	if p.Relisten != nil {
		p.listener.Close()
	}
	p.s.Model.After(d, p.Allow)
}

// Allow ends Refuse.
func (p *Port) Allow() {
	if p.s.ended || !p.refuses {
		return
	}
	if p.Relisten != nil {
		l, err := p.Relisten(p.Number - 1)
		if err != nil {
			p.s.Logger.Warn("cannot reopen the link: retrying in one second", "link", p.Number, "error", err)
			p.s.Model.After(time.Second, p.Allow)
			return
		}
		p.listener = l
		p.Open()
	}
	p.refuses = false
}

// gate closes the connections that its port refuses.
type gate struct {
	net.Listener
	port *Port
}

func (l *gate) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		refused := false
		l.port.s.Locked(func() {
			if refused = l.port.refuses || l.port.s.ended; !refused {
				l.port.s.Model.Counts.Accepted++
			}
		})
		if !refused {
			return conn, nil
		}
		Reset(conn)
	}
}

// Reset closes a connection so that the peer sees it as refused, not as ended in order.
func Reset(conn net.Conn) {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = wrapper.NetConn()
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // the connection is closed either way
	}
	conn.Close()
}
