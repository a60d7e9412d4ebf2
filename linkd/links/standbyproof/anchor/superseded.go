package anchor

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// An active link that has stopped its events still returns device snapshots. The state machine repairs a
// difference that a second snapshot confirms, so the state is then ahead of that device's backlog.

// confirmedAfter is the least time between those snapshots, less a margin for a node that applied the first late.
const confirmedAfter = MaxLag - undeclaredLag

// noteSnapshot takes a committed snapshot of a device.
func (b *Buffer) noteSnapshot(f *fsmpb.Fact) {
	of := f.GetDeviceSnapshot()
	s := b.streams[of.Device]
	if s == nil || isEmpty(of) {
		return
	}
	b.unreviewed[of.Device] = f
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

// ReviewSnapshots forgets the snapshots that have left no doubt in the state. A later one cannot confirm them.
func (b *Buffer) ReviewSnapshots(v *fsm.State) {
	for device, f := range b.unreviewed {
		l, _ := v.Link(f.Link)
		if isApplied := l.GetEpoch() > f.Epoch || l.GetEpoch() == f.Epoch && l.GetLastOrdinal() >= f.Ordinal; !isApplied {
			continue
		}
		delete(b.unreviewed, device)
		d, _ := v.Device(b.sw, device)
		if s := b.streams[device]; s != nil && len(d.GetDoubts()) == 0 {
			s.snapshotAt = time.Time{}
		}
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
