package anchor

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An active link that has stopped its events still returns device snapshots. The state machine repairs a
// difference that a second snapshot confirms, so the state is then ahead of that device's backlog.

// confirmedAfter is the least time between those snapshots, less a margin for a node that applied the first late.
const confirmedAfter = MaxLag - undeclaredLag

// noteSnapshot takes a committed snapshot of a device.
func (b *Buffer) noteSnapshot(of *fsmpb.DeviceSnapshot) {
	s := b.streams[of.Device]
	if s == nil || isEmpty(of) {
		return
	}
	missedAt := b.firstUncommitted(s, time.Time{})
	switch {
	case missedAt.IsZero(), s.snapshotAt.Before(missedAt.Add(-b.lag - undeclaredLag)): // no earlier one can have shown it
		s.snapshotAt = time.Now()
	case b.lastLogged.After(s.snapshotAt): // the active link has events, so this node only lags
		s.snapshotAt = time.Now()
	case time.Since(s.snapshotAt) >= confirmedAfter:
		s.superseded = b.seq
	}
}

// isEmpty reports whether the switch has refused all of a snapshot, which then repairs nothing.
func isEmpty(s *fsmpb.DeviceSnapshot) bool {
	hasFeatures := s.AgentsKnown || s.DndKnown || s.ForwardingKnown
	return !s.CallsKnown && !s.UnknownDevice && !hasFeatures
}

// dropSuperseded discards the backlog that snapshots have superseded. It gives those devices a gap, and adds
// them to differ.
func (b *Buffer) dropSuperseded(differ map[string]bool) {
	for _, s := range b.withBacklog() {
		for len(s.own) > 0 && s.own[0].seq <= s.superseded {
			b.discard(s, 1, 0)
			s.gap = true
			differ[s.monitor.GetMonitor().Device] = true
		}
	}
}
