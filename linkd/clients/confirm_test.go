package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm"
)

func TestResponseConfirmsOnlyWhatPrecedesItsRequest(t *testing.T) {
	var k confirmations
	for index := range uint64(3) { // an event and a probe each
		k.add(1)
		k.reach(fsm.Position{Index: 1 + index})
		k.await(uint32(11 + index))
	}
	for _, step := range []struct {
		invoke uint32
		index  uint64
		open   bool
	}{{99, 0, true}, {12, 2, true}, {11, 2, true}, {13, 3, false}} {
		k.respond(step.invoke)
		if at, open, _ := k.state(); at.Index != step.index || open != step.open {
			t.Errorf("after response %d: confirmed %d, open %t; want %d, %t", step.invoke, at.Index, open, step.index, step.open)
		}
	}
}
