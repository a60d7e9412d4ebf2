package tserver

import (
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

func TestMissedCountsSkippedEventsSinceWatch(t *testing.T) {
	h := NewHeard(nil)
	h.Event(wire.NewID(0, 7), time.Now())
	h.Watch()
	for _, n := range []uint32{8, 8, 11, 12} {
		h.Event(wire.NewID(0, n), time.Now())
	}
	if missed := h.Missed(); missed != 2 {
		t.Errorf("%d events are missed, want 2", missed)
	}
}
