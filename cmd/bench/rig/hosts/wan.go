package hosts

import (
	"context"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"
)

// The addresses of this process on a WAN. Having two lets a fault separate a node from the switch
// but not from its clients.
const (
	WANGateway = wanSubnet + "1"
	WANSwitch  = wanSubnet + "2"
	wanSubnet  = "10.84.0."
)

// queued bounds the packets on their way over one line. Further ones wait in the kernel.
const queued = 4096

// WAN routes IPv4 packets between hosts in this process, so that it can delay and drop them on
// kernels without netem. Each host is a site with a line of its own; this process is at the router.
type WAN struct {
	Hosts []*Host

	lines map[netip.Addr]*line
	done  <-chan struct{}

	mu    sync.Mutex
	gone  map[netip.Addr]bool
	cuts  map[[2]netip.Addr]bool // from, to
	loss  float64
	flows map[flow]bool // TCP connections that the firewall knows
}

// line is one host's connection to the router.
type line struct {
	device io.ReadWriter // one packet per call
	delay  time.Duration // one way
	from   map[*line]chan packet
}

type packet struct {
	data []byte
	due  time.Time
}

// flow is the two ends of a connection, the lower one first.
type flow [2]netip.AddrPort

// newWAN routes until ctx ends. Several addresses may share a line.
func newWAN(ctx context.Context, lines map[netip.Addr]*line) *WAN {
	w := &WAN{lines: lines, done: ctx.Done(), gone: map[netip.Addr]bool{}, cuts: map[[2]netip.Addr]bool{}, flows: map[flow]bool{}}
	distinct := map[*line]bool{}
	for _, l := range lines {
		distinct[l], l.from = true, map[*line]chan packet{}
	}
	for to := range distinct {
		for from := range distinct { // a queue per pair, so that each has one delay
			to.from[from] = make(chan packet, queued)
			go w.deliver(to, to.from[from])
		}
	}
	for l := range distinct {
		go w.route(l)
	}
	return w
}

func (w *WAN) route(from *line) {
	for buffer := make([]byte, 1<<16); ; {
		n, err := from.device.Read(buffer)
		if err != nil {
			return
		}
		if to := w.destination(buffer[:n]); to != nil {
			select {
			case to.from[from] <- packet{append([]byte(nil), buffer[:n]...), time.Now().Add(from.delay + to.delay)}:
			case <-w.done:
				return
			}
		}
	}
}

func (w *WAN) deliver(to *line, queue <-chan packet) {
	for {
		select {
		case p := <-queue:
			time.Sleep(time.Until(p.due))
			_, _ = to.device.Write(p.data) // a network may lose it
		case <-w.done:
			return
		}
	}
}

// destination returns the line that a packet leaves on; nil: it is dropped.
func (w *WAN) destination(p []byte) *line {
	const ipv4, tcp, syn, ack = 4, 6, 0x02, 0x10
	if len(p) < 20 || p[0]>>4 != ipv4 {
		return nil
	}
	from, to := netip.AddrFrom4([4]byte(p[12:])), netip.AddrFrom4([4]byte(p[16:]))
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.gone[from] || w.gone[to] || w.cuts[[2]netip.Addr{from, to}] || rand.Float64() < w.loss {
		return nil
	}
	if segment := p[min(len(p), int(p[0]&0x0f)*4):]; p[9] == tcp && len(segment) >= 14 {
		f := flow{netip.AddrPortFrom(from, binary.BigEndian.Uint16(segment)), netip.AddrPortFrom(to, binary.BigEndian.Uint16(segment[2:]))}
		if f[0].Compare(f[1]) > 0 {
			f[0], f[1] = f[1], f[0]
		}
		if segment[13]&(syn|ack) == syn {
			w.flows[f] = true
		}
		if own := w.lines[netip.MustParseAddr(WANGateway)]; !w.flows[f] && w.lines[from] != own && w.lines[to] != own {
			return nil
		}
	}
	return w.lines[to]
}

func (w *WAN) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// Block drops all packets from one address to another.
func (w *WAN) Block(from, to string) {
	w.change(func() { w.cuts[[2]netip.Addr{netip.MustParseAddr(from), netip.MustParseAddr(to)}] = true })
}

// Cut drops all packets between two addresses.
func (w *WAN) Cut(a, b string) {
	w.Block(a, b)
	w.Block(b, a)
}

// Lose drops a share of all packets, from 0 to 1.
func (w *WAN) Lose(share float64) { w.change(func() { w.loss = share }) }

// Forget empties the firewall's table: open TCP connections between the hosts carry
// nothing more.
func (w *WAN) Forget() { w.change(func() { clear(w.flows) }) }

// Heal ends all cuts and losses.
func (w *WAN) Heal() { w.change(func() { clear(w.cuts); w.loss = 0 }) }
