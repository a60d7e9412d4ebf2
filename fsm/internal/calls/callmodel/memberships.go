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
	return a.Queue == b.Queue && a.Paused == b.Paused && a.Reason == b.Reason && a.Reach == b.Reach
}

// storedQueues returns one membership for each queue, by its ID. An agent who is a member twice has
// the more available one.
func (src *Source) storedQueues(reported *fsmpb.Memberships) (all []*fsmpb.Membership) {
	for _, item := range reported.Items {
		m := &fsmpb.Membership{Queue: src.DeviceID(src.Switch, item.GetQueue()), Paused: item.GetPaused(), Reason: item.GetReason()}
		if src.Level >= state.LevelQueueMembers {
			m.Reach = item.GetReach()
		}
		if !m.Paused || len(m.Reason) > state.MaxName {
			m.Reason = ""
		}
		i, found := slices.BinarySearchFunc(all, m, func(a, b *fsmpb.Membership) int { return cmp.Compare(a.Queue, b.Queue) })
		switch {
		case found && availability(m) > availability(all[i]):
			all[i] = m
		case !found && state.ValidName(m.Queue) && len(all) < maxAgents:
			all = slices.Insert(all, i, m)
		}
	}
	return all
}

// availability ranks a membership by how likely its queue is to offer a call.
func availability(m *fsmpb.Membership) int {
	switch {
	case m.Paused:
		return 0
	case m.Reach == fsmpb.Membership_UNREACHABLE:
		return 1
	case m.Reach == fsmpb.Membership_BY_PHONE:
		return 2
	}
	return 3
}

// maxMembers bounds a queue's members that are no monitored devices.
const maxMembers = 1024

// reportMember applies the change of such a member.
func (src *Source) reportMember(queue string, m *fsmpb.QueueMember) {
	if d, ok := src.Device(src.Switch, queue); ok {
		d = touchFeatures(src, d)
		d.Members = putMember(slices.Clone(d.Members), m)
		src.devices.Put(d)
	}
}

// members applies the members in a queue's snapshot.
func (r *resync) members(s *fsmpb.DeviceSnapshot) {
	if s.Queues == nil || r.Level < state.LevelQueueMembers {
		return
	}
	var want []*fsmpb.QueueMember
	for _, m := range s.Members {
		want = putMember(want, m)
	}
	if d := r.current(); !slices.EqualFunc(d.Members, want, sameMember) {
		r.editFeatures(d, func(d *fsmpb.Device) { d.Members = want })
	}
}

func sameMember(a, b *fsmpb.QueueMember) bool { return a.Name == b.Name && a.State == b.State }

// putMember adds, replaces or removes a member of a sorted list, in place.
func putMember(all []*fsmpb.QueueMember, m *fsmpb.QueueMember) []*fsmpb.QueueMember {
	i, found := slices.BinarySearchFunc(all, m.GetName(), func(x *fsmpb.QueueMember, name string) int { return cmp.Compare(x.Name, name) })
	if found {
		all = slices.Delete(all, i, i+1)
	}
	if !state.ValidName(m.GetName()) || m.State == fsmpb.AgentState_AGENT_NULL || len(all) >= maxMembers {
		return all
	}
	return slices.Insert(all, i, m)
}
