package contract

import (
	"context"

	"github.com/holdline/holdline/fsm"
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
	if own, ok := c.Conn.(Conn); ok {
		a.Silence = own.Abilities().Silence
	}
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

// StateOf completes the state that a driver was given. The parts that it lacks are empty, and at feature
// level 0. s may be nil for a driver that then reads only those parts.
func StateOf(s driver.State) State {
	if own, ok := s.(State); ok {
		return own
	}
	none := absent{s}
	return &adaptedState{
		State:     s,
		Directory: partOf[driver.Directory](s, none),
		Notebook:  partOf[driver.Notebook](s, none),
		Scope:     partOf[driver.Scope](s, none),
		Sessions:  partOf[driver.Sessions](s, none),
		Trial:     partOf[Trial](s, none),
		Tenant:    partOf[Tenant](s, none),
		Calls:     partOf[Calls](s, none),
		Nodes:     partOf[Nodes](s, none),
	}
}

// PredatesNotes reports whether a state's feature level is too low for notes. One that has no notebook at
// all does not belong to a cluster with older nodes.
func PredatesNotes(s State) bool {
	if adapted, ok := s.(*adaptedState); ok {
		if _, lacks := adapted.Notebook.(absent); lacks {
			return false
		}
	}
	return !s.KeepsNotes()
}

func partOf[Part any](s driver.State, fallback Part) Part {
	if part, ok := s.(Part); ok {
		return part
	}
	return fallback
}

type adaptedState struct {
	driver.State
	driver.Directory
	driver.Notebook
	driver.Scope
	driver.Sessions
	Tenant
	Trial
	Calls
	Nodes
}

func (s *adaptedState) Level() uint32 { return driver.Level(s.State) }
func (s *adaptedState) Routes() bool  { return driver.Routes(s.State) }

func (s *adaptedState) IsSeparateServer() bool {
	_, ok := s.State.(OtherServers)
	return ok
}

func (s *adaptedState) OtherServers() map[string]driver.Notebook {
	return partOf[OtherServers](s.State, absent{}).OtherServers()
}

func (s *adaptedState) ReachableServers() []string {
	return partOf[ReachableServers](s.State, absent{}).ReachableServers()
}

// absent stands in for each part that a state lacks.
type absent struct{ state driver.State }

// DN knows only the monitored devices, and no aliases.
func (a absent) DN(name string) string {
	if a.state.Wanted(name) {
		return name
	}
	return ""
}

func (absent) OnTrial() bool                            { return false }
func (absent) Barred(string) bool                       { return false }
func (absent) KeepsNotes() bool                         { return false }
func (absent) Note(string) string                       { return "" }
func (absent) Notes() map[string]string                 { return map[string]string{} }
func (absent) HasJournal() bool                         { return false }
func (absent) PublicNumbers() []string                  { return nil }
func (absent) ServerSharedWith() string                 { return "" }
func (absent) Attachment(uint64) uint64                 { return 0 }
func (absent) Cluster() (*fsm.State, string)            { return nil, "" }
func (absent) Call(string) (driver.Part, bool)          { return driver.Part{}, false }
func (absent) KeepsOffers() bool                        { return false }
func (absent) Offered(string) bool                      { return false }
func (absent) Guests() map[string]string                { return nil }
func (absent) OtherServers() map[string]driver.Notebook { return nil }
func (absent) ReachableServers() []string               { return nil }
func (absent) Node() string                             { return "" }
func (absent) UnheardNodes() []string                   { return nil }
func (absent) Responds(context.Context, string) bool    { return true }
func (absent) Host() Host                               { return nil }
