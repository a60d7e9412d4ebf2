package anchor

import "time"

// An active link that has stopped its events still returns device snapshots. The state machine repairs a
// difference that a second snapshot confirms, so the state is then ahead of that device's backlog.

// confirmedAfter is the least age of an event whose effect two snapshots have shown. They are MaxLag apart,
// and the event may have reached this connection late.
const confirmedAfter = MaxLag - undeclaredLag

// noteSnapshot takes a committed snapshot of a device.
func (b *Buffer) noteSnapshot(device string) {
	s := b.streams[device]
	if s == nil {
		return
	}
	isSecond := s.snapshotAt.After(b.lastLogged)
	s.snapshotAt = time.Now()
	if !isSecond {
		return
	}
	missedAt := b.uncommittedSince(s)
	if !missedAt.IsZero() && time.Since(missedAt) >= confirmedAfter {
		s.superseded = b.seq
	}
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
