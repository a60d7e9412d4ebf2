package anchor

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// This file counts the events that are discarded without an anchor. It has no effect on the proof.

// recordUnpaired compares parsed events that no offset explains. An event without a counterpart counts only
// between two that have one, because either side can have begun later, or be behind.
func (b *Buffer) recordUnpaired(own []event, logged []*fsmpb.Fact) {
	if len(own) == 0 {
		return
	}
	facts := make([]*fsmpb.Fact, len(own))
	for i, e := range own {
		facts[i] = e.fact
	}
	last := -1
	for i, counterpart := range evidence.Align(logged, facts) {
		if counterpart < 0 {
			continue
		}
		if last >= 0 {
			b.recordMissing(logged[last+1 : i])
		}
		b.Record.Compare(logged[i], facts[counterpart])
		last = i
	}
}

// recordOverdue counts the copies that a stream still awaits.
func (b *Buffer) recordOverdue(s *stream) {
	if len(s.own) == 0 {
		b.recordMissing(s.logged)
	}
}

func (b *Buffer) recordMissing(logged []*fsmpb.Fact) {
	for _, f := range logged {
		b.Record.Mismatch(f, nil)
	}
}
