package links

import (
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

// overloadedShare divides resync_rate while any node is overloaded. The resync never stops, so it ends
// even if the overload does not.
const overloadedShare = 10

func (m *Manager) busy() bool { return m.o.Busy != nil && m.o.Busy() }

// busyPatience multiplies a standby's time limits on a busy node, which reads responses late. A standby
// that gives up repeats its work, and so adds to the load.
const busyPatience = 4

// patience returns the present factor of those limits.
func (m *Manager) patience() int {
	if m.busy() {
		return busyPatience
	}
	return 1
}

// farBehind is the lag from which a new hot standby starts no further monitors.
const farBehind = 2 * time.Second

// catchingUp reports whether this node needs its CPU time for a backlog of the Raft log. If the leader
// failed meanwhile, commits would wait for that backlog.
func (m *Manager) catchingUp() bool { return m.o.Late != nil && m.o.Late() >= farBehind && m.busy() }

// noteLoad takes a member's report to the leader.
func (m *Manager) noteLoad(r placement.Report) {
	for _, p := range r {
		if p.Busy {
			m.busyReport.Store(new(time.Now()))
			return
		}
	}
}

// overloaded reports whether events or returning clients wait on this node or, by the last surveys, on
// another. Every node applies the facts of a resync.
func (m *Manager) overloaded() bool {
	reported := m.busyReport.Load()
	return reported != nil && time.Since(*reported) < surveyLimit || m.busy()
}
