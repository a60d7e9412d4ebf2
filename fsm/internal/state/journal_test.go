package state

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A restore writes the later record first. An erasure then deletes it.
func TestCallThatEndedTwiceIsFoundUnderItsLatestRecord(t *testing.T) {
	first, second := &fsmpb.EndedCall{Call: 7, Number: 1}, &fsmpb.EndedCall{Call: 7, Number: 2}
	changes := [][2]*fsmpb.EndedCall{{nil, second}, {nil, first}, {second, second}, {second, nil}, {first, nil}}
	for level, want := range map[uint32][]uint64{
		LevelLatestEndedRecord:     {2, 2, 2, 1, 0},
		LevelLatestEndedRecord - 1: {2, 1, 2, 0, 0},
	} {
		s := &NewStore().data
		s.Level = level
		for i, change := range changes {
			s.endedCallChanged(change[0], change[1])
			if got := s.endedNumber(7); got != want[i] {
				t.Errorf("level %d, change %d: record %d, want %d", level, i+1, got, want[i])
			}
		}
	}
}
