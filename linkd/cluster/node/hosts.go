package node

import (
	"time"

	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/transport/raftnet"
)

// hosts implements crash.Hosts.
type hosts struct {
	*raftnet.Port
	timing group.Timing
	// hotStandby is Options.HotStandby.
	hotStandby func() bool
}

// AbsenceLimit is the whole heartbeat timeout where a needless failover would leave a gap.
func (h hosts) AbsenceLimit() time.Duration {
	if h.hotStandby == nil || !h.hotStandby() {
		return h.timing.Heartbeat
	}
	return h.timing.Absence()
}
