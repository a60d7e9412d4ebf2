package state

import (
	"cmp"
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// DefaultCallRecords applies while Settings.CallRecords is 0.
const DefaultCallRecords = 50_000

// MaxCallRecords is the number of ended calls that each journal keeps, unless an archive needs more.
func (s *Data) MaxCallRecords() uint64 {
	return uint64(cmp.Or(s.Settings.CallRecords, DefaultCallRecords))
}

// HasJournal reports whether a switch's events are kept for applications.
func (s *Data) HasJournal(sw string) bool { return s.Journals.At(sw) != nil }

// KeepsGap reports whether a reader of a journal, which may be nil, can still reach a gap, and so needs
// the state that later entries replace.
func KeepsGap(j *fsmpb.Journal) bool { return j.GetLastGap() > j.GetEvents().GetFloor() }

// EndedCall finds an ended call by its ID; nil if it is not kept.
func (s *Data) EndedCall(sw string, id uint64) *fsmpb.EndedCall {
	if c := s.EndedCalls.At(sw, s.endedNumber(id)); c.GetCall() == id {
		return c
	}
	return nil
}

// HasEndedCall reports whether any switch's journal keeps the record of an ended call.
func (s *Data) HasEndedCall(id uint64) bool { return s.endedNumber(id) != 0 }

// endedNumber is the number of a call's ended record, or 0.
func (s *Data) endedNumber(call uint64) uint64 {
	if s.Level < LevelLatestEndedRecord {
		return s.legacyEndedNumber(call)
	}
	return s.endedByID.At(call)
}

func (s *Data) endedCallChanged(old, c *fsmpb.EndedCall) {
	if s.Level < LevelLatestEndedRecord {
		s.legacyEndedCallChanged(old, c)
		return
	}
	s.indexEndedCall(old, c)
}

// indexEndedCall maintains endedByID. The result must not depend on the order of the changes, because
// a Raft snapshot restores the rows in another order than a backup does.
func (s *Data) indexEndedCall(old, c *fsmpb.EndedCall) {
	if c == nil {
		s.unindexEndedCall(old)
		return
	}
	known := s.endedByID.At(c.Call)
	if known != 0 && known != c.Number {
		earlier := min(known, c.Number)
		s.endedEarlier.put(IDKey(c.Call)+IDKey(earlier), earlier)
	}
	s.endedByID.put(c.Call, max(known, c.Number))
}

func (s *Data) unindexEndedCall(c *fsmpb.EndedCall) {
	if s.endedByID.At(c.Call) != c.Number {
		s.endedEarlier.delete(IDKey(c.Call) + IDKey(c.Number))
		return
	}
	s.endedByID.delete(c.Call)
	if s.endedEarlier.Len() == 0 {
		return
	}
	var next uint64
	for _, number := range Under(&s.endedEarlier, IDKey(c.Call)) {
		next = max(next, number)
	}
	if next != 0 {
		s.endedEarlier.delete(IDKey(c.Call) + IDKey(next))
		s.endedByID.put(c.Call, next)
	}
}

// SuspendedAt lists the calls whose suspended records have a device as a present party, by ID. With an
// empty device it lists all of a switch's.
func (s *Data) SuspendedAt(sw, device string) iter.Seq[uint64] {
	return Values(Under(&s.suspended, DeviceKey(sw, device)+Sep))
}

func (s *Data) callRecordChanged(old, c *fsmpb.CallRecord) {
	s.indexLegs(old, c)
	for _, key := range suspendedKeys(old) {
		s.suspended.delete(key)
	}
	for _, key := range suspendedKeys(c) {
		s.suspended.put(key, c.Id)
	}
}

func suspendedKeys(c *fsmpb.CallRecord) []string {
	if !c.GetSuspended() {
		return nil
	}
	keys := []string{DeviceKey(c.Switch, "") + Sep + IDKey(c.Id)}
	for _, p := range c.Parties {
		if p.Left == 0 {
			keys = append(keys, DeviceKey(c.Switch, p.Device)+Sep+IDKey(c.Id))
		}
	}
	return keys
}

// KeyedOutcome finds the outcome of a client's request by its idempotency key; nil if there is none.
func (s *Data) KeyedOutcome(client, key string) *fsmpb.KeyedOutcome {
	return s.KeyedOutcomes.At(s.keyedByName.At(client + Sep + key))
}

// OldestKeyedOutcome returns the first of a client's outcomes, or nil.
func (s *Data) OldestKeyedOutcome(client string) *fsmpb.KeyedOutcome {
	for _, number := range Under(&s.keyedOrder, client+Sep) {
		return s.KeyedOutcomes.At(number)
	}
	return nil
}

// keyedOutcomeChanged ignores edits, which change nothing that is indexed.
func (s *Data) keyedOutcomeChanged(old, o *fsmpb.KeyedOutcome) {
	switch {
	case old == nil:
		s.keyedByName.put(o.Client+Sep+o.Key, o.Number)
		s.keyedOrder.put(o.Client+Sep+IDKey(o.Number), o.Number)
		s.KeyCounts.put(o.Client, s.KeyCounts.At(o.Client)+1)
	case o == nil:
		s.keyedByName.delete(old.Client + Sep + old.Key)
		s.keyedOrder.delete(old.Client + Sep + IDKey(old.Number))
		if n := s.KeyCounts.At(old.Client) - 1; n > 0 {
			s.KeyCounts.put(old.Client, n)
		} else {
			s.KeyCounts.delete(old.Client)
		}
	}
}
