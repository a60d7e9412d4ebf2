package clients

import (
	"net"
	"time"

	"github.com/holdline/holdline/fsm"
)

// When a process dies, the kernel closes its sockets with FIN, which some clients notice only at
// their next write. With SO_LINGER 0 it sends RST instead. A reset discards two things: what this
// node had not yet delivered, which the delivered position excludes anyway, and on some systems
// (Windows) what the client's kernel had acknowledged but its program had not read. To cover that,
// the position in the Raft log trails the acknowledged one by Conn.ReplayMargin.

// resetOnDeath chooses whether closing the connection's socket resets it.
func resetOnDeath(nc net.Conn, reset bool) {
	nc, _ = socketOf(nc)
	seconds := -1 // the default: send what is queued, then FIN
	if reset {
		seconds = 0
	}
	if tcp, ok := nc.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(seconds) // fails only if the connection is already closed
	}
}

// acknowledged is the position that the client's TCP has acknowledged, less the margin.
func (c *Conn) acknowledged() (d Delivery) {
	if d = c.out; c.ReplayMargin != 0 {
		d = &trailing{of: d, by: c.ReplayMargin}
	}
	if _, viaProxy := socketOf(c.nc); viaProxy {
		return beyondProxy{d, c}
	}
	return d
}

// trailing is a Delivery that reports each position of another one only after a delay. Progress
// calls it from one goroutine.
type trailing struct {
	of      Delivery
	by      time.Duration
	reached fsm.Position
	young   []acknowledged // oldest first
}

type acknowledged struct {
	position fsm.Position
	at       time.Time
}

// Delivered implements Delivery.
func (t *trailing) Delivered() (fsm.Position, bool) {
	position, pending := t.of.Delivered()
	now, last := time.Now(), t.reached
	if n := len(t.young); n > 0 {
		last = t.young[n-1].position
	}
	if last.Before(position) {
		t.young = append(t.young, acknowledged{position, now})
	}
	for len(t.young) > 0 && now.Sub(t.young[0].at) >= t.by {
		t.reached, t.young = t.young[0].position, t.young[1:]
	}
	return t.reached, pending || len(t.young) > 0
}
