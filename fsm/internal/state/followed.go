package state

import "github.com/holdline/holdline/fsm/fsmpb"

// IsUnmonitored reports whether a call exists only for applications: its driver follows it, and for CSTA
// and Cisco clients it has not begun or has ended.
func IsUnmonitored(c *fsmpb.Call) bool {
	return c.GetFollowed() && len(c.Connections) == 0 && len(c.Gone) == 0
}

// MonitoredCall finds a live call that is not unmonitored.
func (s *Data) MonitoredCall(id uint64) (*fsmpb.Call, bool) {
	if c, ok := s.Calls.Get(id); ok && !IsUnmonitored(c) {
		return c, true
	}
	return nil, false
}
