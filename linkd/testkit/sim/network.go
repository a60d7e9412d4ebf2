package sim

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	baseDelay = 300 * time.Microsecond
	// keepalive is how long a connection survives without a path, as with the TCP keepalive
	// settings of the Raft port.
	keepalive = 20 * time.Second
	// switchKeepalive is that time for a link, with Go's default settings.
	switchKeepalive = 150 * time.Second
	// retransmit is how often a dial or a blocked connection tries its path again.
	retransmit = 200 * time.Millisecond
)

// route is one direction between two hosts, named by IP address.
type route struct{ from, to string }

// network behaves as TCP does: data is delayed, and held while its route is cut, but never
// lost or reordered within a connection. Send buffers are unbounded unless sendBuffer is set.
type network struct {
	mu      sync.Mutex
	ports   map[string]*port
	cuts    map[route]int
	stalls  map[route]int // as cuts, but new connections are accepted
	delays  map[route]time.Duration
	perByte map[route]time.Duration // on each connection
	conns   map[*conn]bool          // open ends
	absent  map[absentee]int        // see remove
	counter int
	sent    uint32 // checksum of all bytes that were written, in order

	sendBuffer int // bytes; see awaitRoom
}

func newNetwork() *network {
	return &network{ports: map[string]*port{}, cuts: map[route]int{}, stalls: map[route]int{}, delays: map[route]time.Duration{}, perByte: map[route]time.Duration{}, conns: map[*conn]bool{}, absent: map[absentee]int{}}
}

func (n *network) checksum() uint32 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent
}

// cut blocks routes until heal is called. Cuts may overlap.
func (n *network) cut(routes ...route) (heal func()) {
	return n.adjust(routes, func(r route, sign int) { n.cuts[r] += sign })
}

// slow adds a one-way delay to routes until heal is called.
func (n *network) slow(by time.Duration, routes ...route) (heal func()) {
	return n.adjust(routes, func(r route, sign int) { n.delays[r] += time.Duration(sign) * by })
}

// throttle limits each connection on routes to so many bytes per second, until heal is called.
func (n *network) throttle(rate int, routes ...route) (heal func()) {
	undo := n.adjust(routes, func(r route, sign int) { n.perByte[r] += time.Duration(sign) * (time.Second / time.Duration(rate)) })
	return func() {
		undo()
		n.each(routes, func(c *conn) { // the backlog follows at once
			c.busy = time.Time{}
			for i, s := range c.in {
				if due := time.Now().Add(baseDelay + n.delays[c.inbound()]); due.Before(s.due) {
					c.in[i].due = due
				}
			}
		})
	}
}

func (n *network) adjust(routes []route, change func(r route, sign int)) (undo func()) {
	apply := func(sign int) {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, r := range routes {
			change(r, sign)
		}
		for c := range n.conns {
			c.poke()
		}
	}
	apply(1)
	return func() { apply(-1) }
}

// silence makes the open connections on routes carry nothing more, as a firewall does that
// has lost its state. New connections work. heal resets the silent ones.
func (n *network) silence(routes ...route) (heal func()) {
	return n.silenceIf(func(*conn) bool { return true }, routes...)
}

// silenceIf is silence for some of the connections.
func (n *network) silenceIf(chosen func(*conn) bool, routes ...route) (heal func()) {
	n.each(routes, func(c *conn) { c.silenced = c.silenced || chosen(c) })
	return func() {
		n.each(routes, func(c *conn) {
			if c.silenced {
				c.broken = syscall.ECONNRESET
			}
		})
	}
}

// reset aborts the open connections on routes.
func (n *network) reset(routes ...route) {
	n.each(routes, func(c *conn) { c.broken, c.far.broken = syscall.ECONNRESET, syscall.ECONNRESET; c.far.poke() })
}

func (n *network) each(routes []route, change func(*conn)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if slices.Contains(routes, c.inbound()) {
			change(c)
			c.poke()
		}
	}
}

// stack is the sockets of one process.
type stack struct {
	*network
	ip   string
	dead bool
}

// kill closes all sockets, as the kernel does when a process ends.
func (s *stack) kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dead = true
	for _, p := range s.ports {
		if p.owner == s {
			p.end()
		}
	}
	for _, c := range slices.Collect(maps.Keys(s.conns)) {
		if c.owner == s {
			c.far.peerDied = true
			c.close()
		}
	}
}

func address(text string) net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(text)) }

func (s *stack) listen(at string) (net.Listener, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dead {
		return nil, net.ErrClosed
	}
	if strings.HasPrefix(at, ":") {
		at = s.ip + at
	}
	p := &port{owner: s, at: at, backlog: make(chan net.Conn, 128)}
	p.open, p.end = context.WithCancel(context.Background())
	s.ports[at] = p
	return p, nil
}

func (s *stack) dial(ctx context.Context, to string) (net.Conn, error) {
	ip, _, _ := net.SplitHostPort(to)
	there, back := route{s.ip, ip}, route{ip, s.ip}
	for began, wait := time.Now(), time.Duration(0); ; wait = retransmit {
		s.mu.Lock()
		wait += 2*baseDelay + s.delays[there] + s.delays[back]
		s.mu.Unlock()
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
		}
		c, err := s.connect(to, there, back)
		if c != nil {
			return c, nil
		}
		if err == nil && time.Since(began) > keepalive {
			err = syscall.ETIMEDOUT
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
	}
}

// connect returns neither a connection nor an error while the path is cut.
func (s *stack) connect(to string, there, back route) (*conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.ports[to]
	switch {
	case s.dead:
		return nil, net.ErrClosed
	case s.cuts[there]+s.cuts[back] > 0, s.isAbsent(silent, s.ip, there.to, to):
		return nil, nil
	case p == nil || p.open.Err() != nil, s.isAbsent(resetting, there.to, to):
		return nil, syscall.ECONNREFUSED
	case len(p.backlog) == cap(p.backlog):
		return nil, nil
	}
	s.counter++
	near := &conn{owner: s, at: address(fmt.Sprint(s.ip, ":", 10000+s.counter%50000)), wake: make(chan struct{}, 1)}
	far := &conn{owner: p.owner, at: p.Addr(), wake: make(chan struct{}, 1), far: near}
	near.far, s.conns[near], s.conns[far] = far, true, true
	p.backlog <- far
	return near, nil
}

type port struct {
	owner   *stack
	at      string
	backlog chan net.Conn
	open    context.Context
	end     context.CancelFunc
}

func (p *port) Addr() net.Addr { return address(p.at) }
func (p *port) Close() error   { p.end(); return nil }

func (p *port) Accept() (net.Conn, error) {
	if p.open.Err() == nil {
		select {
		case c := <-p.backlog:
			return c, nil
		case <-p.open.Done():
		}
	}
	return nil, net.ErrClosed
}

// Lend is for host.Lend.
func (p *port) Lend() net.Listener {
	lent := *p
	lent.open, lent.end = context.WithCancel(p.open)
	return &lent
}

// segment is one write, or the end of the stream if data is nil.
type segment struct {
	due  time.Time
	data []byte
}

// conn is one end of a connection. The network's mutex guards it.
type conn struct {
	owner    *stack
	at       net.Addr
	far      *conn
	in       []segment
	inFlight int // bytes written that the far end has not read
	deadline time.Time
	busy     time.Time // until when a throttled route carries earlier segments to this end
	blocked  time.Time // since when nothing can arrive
	silenced bool
	peerDied bool // the process at the far end has died while the connection was open
	resets   bool // its close discards the data that has not arrived
	broken   error
	wake     chan struct{}
	timer    *time.Timer // of the one reader

	writeDeadline time.Time
	// retransmission is when the data that a past cut has held arrives at this end.
	retransmission time.Time
}

func (c *conn) inbound() route { return route{c.far.owner.ip, c.owner.ip} }

func (c *conn) keepalive() time.Duration {
	if c.far.owner.ip == switchIP || c.owner.ip == switchIP && c.owner.conns[c.far] {
		return switchKeepalive
	}
	return keepalive
}

func (c *conn) poke() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *conn) send(data []byte) {
	if c.far.broken == nil {
		r := c.far.inbound()
		c.far.busy = time.Now().Add(max(0, time.Until(c.far.busy)) + time.Duration(len(data))*c.owner.perByte[r])
		c.far.in = append(c.far.in, segment{c.far.busy.Add(baseDelay + c.owner.delays[r]), data})
		c.far.poke()
	}
}

func (c *conn) Write(b []byte) (int, error) {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	if err := c.awaitRoom(); err != nil {
		return 0, err
	}
	if c.broken != nil {
		return 0, &net.OpError{Op: "write", Net: "tcp", Err: c.broken}
	}
	if len(b) > 0 {
		c.inFlight += len(b)
		c.owner.sent = crc32.Update(c.owner.sent, crc32.IEEETable, b)
		c.send(slices.Clone(b))
	}
	return len(b), nil
}

// Unacknowledged stands in for the kernel's count of bytes that TCP has not delivered.
func (c *conn) Unacknowledged() int {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	if c.far.owner.ip == switchIP && !c.far.awaitsRetransmission() { // its kernel acknowledges what it does not read
		return 0
	}
	return c.inFlight
}

// awaitsRetransmission reports whether data for this end has been lost on the way.
func (c *conn) awaitsRetransmission() bool {
	return c.silenced || c.owner.cuts[c.inbound()] > 0 || time.Now().Before(c.retransmission)
}

// SetLinger is that of net.TCPConn.
func (c *conn) SetLinger(seconds int) error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.resets = seconds == 0 && c.far.owner.ip == switchIP
	return nil
}

func (c *conn) Read(b []byte) (int, error) {
	for {
		n, until, err := c.receive(b)
		if n > 0 || err != nil || len(b) == 0 {
			return n, err
		}
		if until.IsZero() {
			<-c.wake
			continue
		}
		if c.timer == nil {
			c.timer = time.NewTimer(0)
		}
		c.timer.Reset(time.Until(until))
		select {
		case <-c.wake:
		case <-c.timer.C:
		}
	}
}

// receive takes what has arrived, or says when to look again; zero: when poked.
func (c *conn) receive(b []byte) (n int, until time.Time, err error) {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	now := time.Now()
	switch blocked := c.silenced || c.owner.cuts[c.inbound()] > 0 || c.owner.stalls[c.inbound()] > 0; {
	case !blocked:
		c.blocked = time.Time{}
	case c.blocked.IsZero():
		c.blocked = now
	case now.Sub(c.blocked) >= c.keepalive() && c.broken == nil:
		c.broken = syscall.ETIMEDOUT
	}
	switch {
	case c.broken != nil:
		return 0, until, &net.OpError{Op: "read", Net: "tcp", Err: c.broken}
	case !c.deadline.IsZero() && !now.Before(c.deadline):
		return 0, until, &net.OpError{Op: "read", Net: "tcp", Err: os.ErrDeadlineExceeded}
	case !c.blocked.IsZero():
		until = c.blocked.Add(c.keepalive())
	case len(c.in) == 0:
	case c.in[0].due.After(now):
		until = c.in[0].due
	case c.in[0].data == nil:
		return 0, until, io.EOF
	default:
		n = copy(b, c.in[0].data)
		c.far.inFlight -= n
		if c.in[0].data = c.in[0].data[n:]; len(c.in[0].data) == 0 {
			c.in = c.in[1:]
		}
	}
	if until.IsZero() || !c.deadline.IsZero() && c.deadline.Before(until) {
		until = c.deadline
	}
	return n, until, nil
}

func (c *conn) Close() error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.close()
	return nil
}

func (c *conn) close() {
	if c.owner.conns[c] {
		delete(c.owner.conns, c)
		c.broken, c.in = net.ErrClosed, nil
		c.poke()
		if c.resets && c.far.awaitsRetransmission() {
			c.far.in = nil
		}
		c.send(nil)
	}
}

func (c *conn) LocalAddr() net.Addr  { return c.at }
func (c *conn) RemoteAddr() net.Addr { return c.far.at }
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.deadline = t
	c.poke()
	return nil
}
