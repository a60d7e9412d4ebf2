package links

import "time"

// busyPatience multiplies a standby's time limits on a busy node, which reads responses late. A standby
// that gives up repeats its work, and so adds to the load.
const busyPatience = 4

// patience returns the present factor of those limits.
func (m *Manager) patience() int {
	if m.o.Group.Busy() {
		return busyPatience
	}
	return 1
}

// farBehind is the lag from which a new hot standby starts no further monitors.
const farBehind = 2 * time.Second

// catchingUp reports whether this node needs its CPU time for a backlog of the Raft log. If the leader
// failed meanwhile, commits would wait for that backlog.
func (m *Manager) catchingUp() bool { return m.o.Group.Late() >= farBehind && m.o.Group.Busy() }
