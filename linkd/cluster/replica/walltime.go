package replica

import (
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// wallClock is the state's clock offset, for callers that cannot afford a view or a wait for Apply.
type wallClock struct {
	mu      sync.Mutex // also makes the offset and log time change together
	offset  *fsmpb.ClockOffset
	enabled bool
}

// observeTime takes log time and its offset from the state.
func (r *Replica) observeTime() {
	timeMS := r.machine.TimeMS()
	offset, enabled := r.machine.ClockOffset()
	r.wall.mu.Lock()
	defer r.wall.mu.Unlock()
	r.clock.Observe(timeMS)
	r.wall.offset, r.wall.enabled = offset, enabled
}

// Now returns the cluster's present steady time and wall time (see fsmpb.ClockOffset), in ms since the
// Unix epoch. Below fsm.LevelWallTime both are log time, and ok is false.
func (r *Replica) Now() (steadyMS, wallMS int64, ok bool) {
	r.wall.mu.Lock()
	defer r.wall.mu.Unlock()
	steadyMS = r.clock.NowMS() + r.wall.offset.GetPausedMs()
	return steadyMS, steadyMS + r.wall.offset.GetSteppedMs(), r.wall.enabled
}

// SteadyMS is the steady time of Now.
func (r *Replica) SteadyMS() (ms int64, ok bool) {
	ms, _, ok = r.Now()
	return ms, ok
}
