package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Only applications see an agent's queues, so a change of them has no record in the feed.

// reportQueues applies an event's queues of the agent at a device.
func (src *Source) reportQueues(device string, reported *fsmpb.Memberships) {
	if d, ok := src.Device(src.Switch, device); ok {
		d = touchFeatures(src, d)
		d.Queues = src.storedQueues(reported)
		src.devices.Put(d)
	}
}

// queues applies a snapshot's queues, which may be nil.
func (r *resync) queues(reported *fsmpb.Memberships) {
	if reported == nil || r.Level < state.LevelJournalAgents {
		return
	}
	d, want := r.current(), r.storedQueues(reported)
	if !slices.EqualFunc(d.Queues, want, SameMembership) {
		r.editFeatures(d, func(d *fsmpb.Device) { d.Queues = want })
	}
}

// SameMembership is proto.Equal without its cost, because each call event of an agent compares its queues.
func SameMembership(a, b *fsmpb.Membership) bool {
	return a.Queue == b.Queue && a.Paused == b.Paused && a.Reason == b.Reason
}

// storedQueues returns one membership for each queue, by its ID. An agent who is a member twice is
// paused only if both are.
func (src *Source) storedQueues(reported *fsmpb.Memberships) (all []*fsmpb.Membership) {
	for _, m := range reported.Items {
		m = &fsmpb.Membership{Queue: src.DeviceID(src.Switch, m.GetQueue()), Paused: m.GetPaused(), Reason: m.GetReason()}
		if !m.Paused || len(m.Reason) > state.MaxName {
			m.Reason = ""
		}
		i, found := slices.BinarySearchFunc(all, m, func(a, b *fsmpb.Membership) int { return cmp.Compare(a.Queue, b.Queue) })
		switch {
		case found && !m.Paused:
			all[i] = m
		case !found && state.ValidName(m.Queue) && len(all) < maxAgents:
			all = slices.Insert(all, i, m)
		}
	}
	return all
}
