package pairing

import (
	"maps"
	"slices"
)

// Event is a counted event. Snapshots and the ends of subscriptions are not counted.
type Event[T any] struct {
	// Sum is the checksum of the content. It is never 0.
	Sum uint32
	// Setting names the setting whose value the event reports; empty: it reports none. A refresh repeats such events.
	Setting string
	Value   T

	// due is true if the present round proves that the other side must have the event.
	due bool
}

// Outcome is the result of adding an event.
type Outcome int

const (
	// Unpaired means that the other side is not known to have the event yet.
	Unpaired Outcome = iota
	// Paired means that it has the same event.
	Paired
	// Repeated means that the event repeats the last value of its setting, and is ignored.
	Repeated
)

// phase is the progress of a round.
type phase int

const (
	noRound phase = iota
	begun
	logged
)

// side is this node's events, or the Raft log's.
type side[T any] struct {
	unpaired []Event[T]
	// settings has the checksum of each setting's last event.
	settings map[string]uint32
}

// Device pairs the events of one device. In the zero value, every checksum is in doubt.
type Device[T any] struct {
	own, log side[T]
	// doubts has the checksums whose positions are unknown; nil: all are.
	doubts map[uint32]bool

	phase phase
	// arrived has the checksums that this node has received since Begin.
	arrived map[uint32]bool
}

// Received adds an event of this node's subscriptions.
func (d *Device[T]) Received(e Event[T]) Outcome {
	outcome := d.add(e, &d.own, &d.log)
	if d.phase != noRound && outcome != Repeated {
		d.arrived[e.Sum] = true
	}
	return outcome
}

// Committed adds an event whose last fact has been applied.
func (d *Device[T]) Committed(e Event[T]) Outcome { return d.add(e, &d.log, &d.own) }

func (d *Device[T]) add(e Event[T], to, other *side[T]) Outcome {
	match := indexOf(other.unpaired, e.Sum)
	if e.Setting != "" {
		last := to.noteSetting(e)
		if last == 0 && match < 0 { // the side's first event may only report the present value
			last = other.settings[e.Setting]
		}
		if last == e.Sum {
			return Repeated
		}
	}
	if match < 0 {
		to.unpaired = append(to.unpaired, e)
		return Unpaired
	}
	other.unpaired = slices.Delete(other.unpaired, match, match+1)
	if e.Setting != "" { // its older values were only repeated by one side's refresh
		other.dropSetting(e.Setting, match)
		to.dropSetting(e.Setting, len(to.unpaired))
	}
	if d.inDoubt(e) {
		return Unpaired
	}
	return Paired
}

func indexOf[T any](events []Event[T], sum uint32) int {
	return slices.IndexFunc(events, func(e Event[T]) bool { return e.Sum == sum })
}

// noteSetting stores a setting's value, and returns the checksum of the one before, or 0.
func (s *side[T]) noteSetting(e Event[T]) (last uint32) {
	if s.settings == nil {
		s.settings = make(map[string]uint32)
	}
	last = s.settings[e.Setting]
	s.settings[e.Setting] = e.Sum
	return last
}

// dropSetting removes a setting's events from among the first n unpaired ones.
func (s *side[T]) dropSetting(setting string, n int) {
	kept := slices.DeleteFunc(s.unpaired[:n], func(e Event[T]) bool { return e.Setting == setting })
	s.unpaired = slices.Delete(s.unpaired, len(kept), n)
}

func (d *Device[T]) inDoubt(e Event[T]) bool { return d.doubts == nil || d.doubts[e.Sum] }

// Break ends the cover and any round. It must be called when either side may have lost an event.
func (d *Device[T]) Break() { *d = Device[T]{} }

// Covers reports whether Backlog and Owed are exact.
func (d *Device[T]) Covers() bool { return d.doubts != nil && len(d.doubts) == 0 }

// Backlog returns the received events that the Raft log lacks, oldest first. It is valid until the next change.
func (d *Device[T]) Backlog() []Event[T] { return d.own.unpaired }

// Owed returns the committed events that have not been received, oldest first. It is valid until the next change.
func (d *Device[T]) Owed() []Event[T] { return d.log.unpaired }

// Begin starts a round, and abandons any earlier one. The active link's barrier must be requested afterwards.
func (d *Device[T]) Begin() {
	d.phase = begun
	d.arrived = make(map[uint32]bool)
	d.own.markDue()
}

// Logged takes the active link's barrier, in its place in the Raft log. This node's must be requested afterwards.
func (d *Device[T]) Logged() {
	if d.phase != begun {
		return
	}
	d.phase = logged
	d.own.unpaired = slices.DeleteFunc(d.own.unpaired, d.inDoubt)
	d.log.unpaired = slices.DeleteFunc(d.log.unpaired, d.inDoubt)
	d.log.markDue()
}

// AwaitsBarrier reports whether the round needs only this node's barrier.
func (d *Device[T]) AwaitsBarrier() bool { return d.phase == logged }

// Abandon ends a round without a result.
func (d *Device[T]) Abandon() {
	d.phase = noRound
	d.arrived = nil
}

// Finish ends the round at this node's barrier. It returns the events that only the Raft log has, and those
// that only this node has. Either ends the cover.
func (d *Device[T]) Finish() (missing, surplus []Event[T]) {
	defer d.Abandon()
	if d.phase != logged {
		return nil, nil
	}
	if d.doubts == nil {
		d.doubts = d.arrived
	}
	maps.DeleteFunc(d.doubts, func(sum uint32, _ bool) bool { return !d.arrived[sum] })
	missing = d.log.takeDue()
	surplus = d.own.takeDue()
	if len(missing)+len(surplus) > 0 {
		d.Break()
	}
	return missing, surplus
}

func (s *side[T]) markDue() {
	for i := range s.unpaired {
		s.unpaired[i].due = true
	}
}

// takeDue removes the events that are due, and returns those that are not about a setting.
func (s *side[T]) takeDue() (due []Event[T]) {
	for _, e := range s.unpaired {
		if e.due && e.Setting == "" {
			due = append(due, e)
		}
	}
	s.unpaired = slices.DeleteFunc(s.unpaired, func(e Event[T]) bool { return e.due })
	return due
}
