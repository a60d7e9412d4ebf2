package state

import "github.com/holdline/holdline/fsm/fsmpb"

// JournalKey is the key of a switch's numbered journal entry or ended call.
func JournalKey(sw string, number uint64) string {
	var b [64]byte
	return string(padded(append(append(b[:0], sw...), Sep...), number, idDigits))
}

// HasJournal reports whether a switch's events are kept for applications.
func (s *Data) HasJournal(sw string) bool { return s.Journals.At(sw) != nil }

// EndedCall finds an ended call by its ID; nil if it is not kept.
func (s *Data) EndedCall(sw string, id uint64) *fsmpb.EndedCall {
	if c := s.EndedCalls.At(JournalKey(sw, s.endedByID.At(id))); c.GetCall() == id {
		return c
	}
	return nil
}

func (s *Data) endedCallChanged(old, c *fsmpb.EndedCall) {
	if c != nil {
		s.endedByID.put(c.Call, c.Number)
	} else if s.endedByID.At(old.Call) == old.Number {
		s.endedByID.delete(old.Call)
	}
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
