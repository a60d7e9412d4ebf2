package fsm

import "github.com/holdline/holdline/fsm/internal/state"

// RefusedOnTrial is the CSTA operation error for a request that a trial does not permit.
const RefusedOnTrial = state.RefusedOnTrial

// OnTrial reports whether the cluster must change nothing at a switch.
func (s *State) OnTrial(sw string) bool { return dataOf(s).OnTrial(sw) }
