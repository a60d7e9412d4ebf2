package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The times in the state are log times, which lag after an outage. Convert one with this file's
// functions before a user sees it, never with a node's own clock. The times of call records, journal
// events, tokens and the audit log are wall times already.

// WallMS converts a past or future log time to wall time, both in ms since the Unix epoch. Zero,
// which means none, stays.
//
//go:noinline
func (s *State) WallMS(logMS int64) int64 { return dataOf(s).WallMS(logMS) }

// RecordWallMS is the wall time of a record's change: for a switch's event, that of its receipt.
func RecordWallMS(r *Record) int64 { return state.InstantOf(r).WallMS }

// BeganWallMS is the wall time at which a call's first event was received.
func BeganWallMS(c *Call) int64 { return c.BeganMs + c.BeganOffsetMs }

// ClockOffset returns the present offset of log time, which is nil if it is zero. ok is false below
// LevelWallTime.
//
//go:noinline
func (m *Machine) ClockOffset() (o *fsmpb.ClockOffset, ok bool) { return machineOf(m).ClockOffset() }
