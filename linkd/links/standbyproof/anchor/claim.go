package anchor

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// MaxExcept bounds the devices that an inheritance leaves out, so that it fits into a log entry.
// With more, every monitor is committed on its own.
const MaxExcept = 512

// Inherit returns the facts that begin the connection's epoch in state v: the inheritance, the
// monitors that it does not include, and the backlog in its order. The monitor of a device that is
// not covered is marked incomplete, and that device's backlog is a guess.
//
// From then on the buffer holds only the copies to skip, and takes only calls of Judge, Fence and Missing.
func (b *Buffer) Inherit(v *fsm.State, sw *fsm.Switch) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact) {
	if sw.Lingered || b.Eventless(v) { // clients have seen all calls end, or the anchors prove nothing
		b.Forget()
	}
	differ := make(map[string]bool)
	for device, s := range b.searching {
		if s.gap = !s.covered(b.lag); s.gap {
			differ[device] = true
		}
		b.settle(device, s, s.guess(b.callIDs()))
	}
	for device, s := range b.searching { // its call IDs have disproved the offset
		s.gap, differ[device] = true, true
		b.discard(s, 0, len(s.logged))
	}
	b.markUnobserved(v, differ)
	b.dropSuperseded(differ)
	b.dropOvertaken()
	events = b.takeBacklog()
	h = new(fsmpb.Inheritance)
	if len(b.streams) == 0 {
		return h, nil, events
	}
	b.compareMonitors(v, sw, differ)
	if b.stamps.monitors == 0 || len(differ) > MaxExcept {
		return h, b.monitorFacts(slices.Sorted(maps.Keys(b.streams))), events
	}
	if b.callIDs().equal { // the state voids those of the exceptions' calls
		h.NameEpoch = b.stamps.names
	}
	h.MonitorEpoch, h.Except = b.stamps.monitors, slices.Sorted(maps.Keys(differ))
	return h, b.monitorFacts(h.Except), events
}

// dropOvertaken discards the backlog of devices with a gap, up to the last call event that other devices' committed
// events have overtaken. The state machine would take it for a lagging monitor's, although its call ID may have been
// used again since. The device's snapshot supplies its effect.
func (b *Buffer) dropOvertaken() {
	before := b.reachedAt.Add(-b.lag)
	for _, s := range b.withBacklog() {
		if !s.gap {
			continue
		}
		overtaken := 0
		for i := 0; i < len(s.own) && s.own[i].At.Before(before); i++ {
			if s.own[i].parse().GetCall() != nil {
				overtaken = i + 1
			}
		}
		b.discard(s, overtaken, 0)
	}
}

func (b *Buffer) takeBacklog() (events []*fsmpb.Fact) {
	backlog := b.others
	for _, s := range b.withBacklog() {
		backlog, s.own = append(backlog, s.own...), nil
	}
	b.others, b.size = nil, b.size-len(backlog)
	backlog = append(backlog, b.routes.take()...)
	slices.SortFunc(backlog, func(x, y event) int { return cmp.Compare(x.seq, y.seq) })
	for i := range backlog {
		if f := backlog[i].parse(); f != nil {
			events = append(events, f)
		}
	}
	return events
}

// compareMonitors adds the devices whose monitors differ from the state's. If none does, the
// checksums show it at once.
func (b *Buffer) compareMonitors(v *fsm.State, sw *fsm.Switch, differ map[string]bool) {
	if v.MonitorsIn(b.sw, b.stamps.monitors) == b.monitors {
		return
	}
	for d := range v.MonitoredIn(b.sw, b.stamps.monitors) {
		if s := b.streams[d.Id]; s == nil || sw.Relayed && !bytes.Equal(s.monitor.GetMonitor().Data, d.MonitorData) {
			differ[d.Id] = true
		}
	}
	for device := range b.streams {
		if d, _ := v.Device(b.sw, device); d.GetId() != device || d.MonitoredEpoch != b.stamps.monitors {
			differ[device] = true
		}
	}
}

func (b *Buffer) monitorFacts(devices []string) (facts []*fsmpb.Fact) {
	for _, device := range devices {
		if s := b.streams[device]; s != nil {
			m := s.monitor.GetMonitor()
			m.Stood, m.Incomplete = true, s.gap
			facts = append(facts, s.monitor)
		}
	}
	return facts
}

// Verdict says what to do with a fact that arrives after the claim.
type Verdict int

// The verdicts.
const (
	Commit         Verdict = iota // it is new
	Skip                          // the Raft log has it
	CommitAfterGap                // it is not the copy that was due, so the device's anchor was wrong
)

// Judge takes a fact that arrives after the claim.
func (b *Buffer) Judge(f *fsmpb.Fact) Verdict {
	switch status, lost := f.GetStatus().GetStatus(), f.GetLost(); { // the copies may be among the lost events
	case status == fsm.StatusEnabled, status == fsm.StatusDisabled, status == fsm.StatusMessagesLost, lost != nil && lost.Device == "":
		b.Forget()
	case lost != nil && !lost.Unrepaired:
		b.restart(lost.Device)
	}
	s := b.streams[cmp.Or(evidence.Device(f), f.GetMonitor().GetDevice())]
	if s == nil || len(s.logged) == 0 {
		return Commit
	}
	ids := b.callIDs()
	if f.GetMonitor() == nil && ids.copies(s.logged[0], f) {
		ids.learn(s.logged[0], f)
		b.delivery.missed = missedRun{}
		b.discard(s, 0, 1)
		return Skip
	}
	b.discard(s, 0, len(s.logged))
	if s.gap || f.GetMonitor() != nil {
		return Commit
	}
	b.mismatches++
	return CommitAfterGap
}

// Fence notes the switch's first response after the claim. Devices with a gap skip nothing more,
// so that their snapshots correct any event that was mistaken for a copy. The others skip their
// copies however late they come.
func (b *Buffer) Fence() {
	for _, s := range b.streams {
		if s.gap {
			b.discard(s, 0, len(s.logged))
		}
	}
}

// Drained reports whether no copy is left to skip after the claim.
func (b *Buffer) Drained() bool { return b.size == 0 }
