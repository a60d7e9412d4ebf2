package anchor

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// This file gives Buffer.Omissions the own events that have no copy in the Raft log.

// maxUnpaired bounds stream.unpaired.
const maxUnpaired = 32

// recordIfIsolated examines a stream's newest event, which has just arrived. While the Raft log receives
// events, it parses nothing.
func (b *Buffer) recordIfIsolated(s *stream) {
	o, now := b.Omissions, time.Now()
	if o == nil {
		return
	}
	if len(s.own) == 0 { // it has been paired
		o.accompany(now)
		return
	}
	if now.Sub(o.accompaniedAt) < company || s.search != nil && s.search.reportedAmong.Count == 0 {
		return
	}
	e := &s.own[len(s.own)-1]
	switch f := e.parse(); {
	case f == nil:
	case s.mayHaveCopy(f):
		o.accompany(now)
	case s.repeatsLastChange(f):
	default:
		o.add(omission{fact: f, device: e.Device, at: now, isolated: true})
	}
}

// recordMismatch takes a stream's oldest own event, which differs from the committed one in its place.
func (b *Buffer) recordMismatch(s *stream) {
	if e := &s.own[0]; b.Omissions != nil && !s.mayHaveCopy(e.fact) {
		b.Omissions.add(omission{fact: e.fact, device: e.Device, at: e.At, passedAt: time.Now()})
	}
}

func (s *stream) mayHaveCopy(f *fsmpb.Fact) bool {
	isCopy := func(logged *fsmpb.Fact) bool { return evidence.Same(logged, f) }
	return slices.ContainsFunc(s.logged, isCopy) || slices.ContainsFunc(s.unpaired, isCopy)
}

// repeatsLastChange reports whether an event only restates the device's last one. Some links send such an event
// and others do not.
func (s *stream) repeatsLastChange(f *fsmpb.Fact) bool {
	return s.lastChange != nil && evidence.Same(s.lastChange, f) && isSameAction(s.lastChange.GetCall(), f.GetCall())
}

// keepUnpaired takes committed events that the stream discards although their copies may yet arrive.
func (s *stream) keepUnpaired(logged ...*fsmpb.Fact) {
	s.unpaired = append(s.unpaired, logged[max(0, len(logged)-maxUnpaired):]...)
	s.unpaired = slices.Delete(s.unpaired, 0, max(0, len(s.unpaired)-maxUnpaired))
}

// Affected lists the devices that may have lost events in a hole that began around some time, and whose copies
// are overdue. Only a final anchor from before the hole, with no old backlog, shows that a device has not.
func (b *Buffer) Affected(v *fsm.State, since time.Time) (devices []string) {
	for device, s := range b.streams {
		isIntact := s.search == nil && s.settledAt.Before(since.Add(-company))
		if isIntact && (len(s.own) == 0 || time.Since(s.own[0].At) < b.patience()) {
			continue
		}
		if d, _ := v.Device(b.sw, device); v.Reported(d) {
			devices = append(devices, device)
		}
	}
	for _, x := range b.Omissions.entries {
		devices = append(devices, x.device)
	}
	slices.Sort(devices)
	return slices.Compact(devices)
}
