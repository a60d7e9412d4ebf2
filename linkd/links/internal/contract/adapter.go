package contract

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/iolock"
)

// ConnOf completes a driver's connection. A type that embeds one of Holdline's connections is adapted
// too, because it may override or add methods.
func ConnOf(c driver.Conn) Conn {
	if own, ok := c.(Conn); ok && own.Abilities().Conn == c {
		return own
	}
	return &adaptedConn{Conn: c}
}

type adaptedConn struct {
	driver.Conn
	// turn orders the facts of a connection that is no turnTaker.
	turn iolock.Mutex
}

type turnTaker interface{ InTurn(func()) }

func (c *adaptedConn) Abilities() Abilities {
	a := Abilities{Conn: c.Conn}
	a.Adviser, _ = c.Conn.(driver.Adviser)
	a.Keeper, _ = c.Conn.(driver.Keeper)
	a.Querier, _ = c.Conn.(driver.Querier)
	a.Readier, _ = c.Conn.(driver.Readier)
	a.Server, _ = c.Conn.(Server)
	a.TickReader, _ = c.Conn.(TickReader)
	_, a.ReportsGaps = c.Conn.(interface{ ReportsGaps() })
	return a
}

// End leaves a connection without that method to Close, which always follows.
func (c *adaptedConn) End(err error) {
	if own, ok := c.Conn.(interface{ End(error) }); ok {
		own.End(err)
	}
}

func (c *adaptedConn) WatchProgress(progress func() uint64) {
	if own, ok := c.Conn.(interface{ WatchProgress(func() uint64) }); ok {
		own.WatchProgress(progress)
	}
}

func (c *adaptedConn) InTurn(f func()) {
	if own, ok := c.Conn.(turnTaker); ok {
		own.InTurn(f)
		return
	}
	c.turn.Lock()
	defer c.turn.Unlock()
	f()
}

func (c *adaptedConn) Lead(sink driver.Sink) {
	_, takesTurns := c.Conn.(turnTaker)
	if whole, ok := sink.(Sink); ok && !takesTurns {
		sink = orderedSink{whole, c}
	}
	c.Conn.Lead(sink)
}

// orderedSink delivers each fact in the turn of an adaptedConn.
type orderedSink struct {
	Sink
	conn *adaptedConn
}

func (s orderedSink) Fact(f *fsmpb.Fact) { s.conn.InTurn(func() { s.Sink.Fact(f) }) }
