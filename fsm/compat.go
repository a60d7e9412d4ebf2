package fsm

import "github.com/holdline/holdline/fsm/fsmpb"

// This file keeps released names that Holdline does not use itself.

// Generation counts the cluster's recoveries from a single node.
func (s *State) Generation() uint64 { return s.generation }

// Monitor finds a monitor by its cross reference.
func (s *State) Monitor(xref uint64) (*Monitor, bool) { return s.monitors.get(xref) }

// NextDeadline is NextDeadline(s).
func (s *State) NextDeadline() (*fsmpb.Deadline, bool) { return NextDeadline(s) }

// StuckAfter is StuckAfter(s, d, state).
func (s *State) StuckAfter(d *Device, state fsmpb.ConnectionState) int64 {
	return StuckAfter(s, d, state)
}
