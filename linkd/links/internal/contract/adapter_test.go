package contract

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// bareConn has only the methods of driver.Conn.
type bareConn struct {
	driver.Conn
	sink driver.Sink
}

func (c *bareConn) Lead(sink driver.Sink) { c.sink = sink }

type blockedSink struct {
	Sink
	release chan struct{}
}

func (s blockedSink) Fact(*fsmpb.Fact) { <-s.release }

func TestAdapterGivesAConnectionTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bare, sink := new(bareConn), blockedSink{release: make(chan struct{})}
		conn := ConnOf(bare)
		conn.Lead(sink)
		go bare.sink.Fact(new(fsmpb.Fact))
		synctest.Wait()
		var ran atomic.Bool
		go conn.InTurn(func() { ran.Store(true) })
		synctest.Wait()
		if ran.Load() {
			t.Error("the function ran during a fact")
		}
		close(sink.release)
		synctest.Wait()
		if !ran.Load() {
			t.Error("the function never ran")
		}
	})
}

type ownConn struct{ Conn }

func (c *ownConn) Abilities() Abilities { return Abilities{Conn: c} }

type extendedConn struct{ *ownConn }

func (extendedConn) Ready(func(error)) {}

func TestAdapterFindsTheMethodsThatAWrapperAdds(t *testing.T) {
	own := new(ownConn)
	if ConnOf(own) != own {
		t.Error("a complete connection was adapted")
	}
	extended := extendedConn{own}
	if got, want := ConnOf(extended).Abilities(), (Abilities{Conn: extended, Readier: extended}); got != want {
		t.Errorf("abilities %+v, want %+v", got, want)
	}
}

// bareState has the methods of driver.State, and a feature level.
type bareState struct{ driver.State }

func (bareState) Wanted(device string) bool { return device == "1000" }
func (bareState) Level() uint32             { return 13 }
func (bareState) Attachment(uint64) uint64  { return 7 }

func TestAdapterKeepsThePartsOfAStateAndSuppliesTheRest(t *testing.T) {
	s := StateOf(bareState{})
	if s.Level() != 13 || s.Attachment(1) != 7 {
		t.Errorf("level %d and attachment %d, want the state's 13 and 7", s.Level(), s.Attachment(1))
	}
	if s.KeepsNotes() || s.Routes() || s.HasJournal() || s.IsSeparateServer() {
		t.Error("the state has a part that it does not implement")
	}
	if s.DN("1000") != "1000" || s.DN("1001") != "" {
		t.Error("the DNs are not the monitored devices")
	}
}
