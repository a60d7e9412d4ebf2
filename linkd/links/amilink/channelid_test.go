package amilink

import (
	"math"
	"testing"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
)

func TestChannelIDFitsFreePBXFromLevel17(t *testing.T) {
	idOf := func(level uint32, intent uint64) string {
		r := &request{Conn: &Conn{o: &driver.Link{Cluster: "c"}}, Task: &graphlink.Task{Intent: intent}}
		r.names.Level = func() uint32 { return level }
		return r.channelID()
	}
	if id := idOf(16, 7); id != "holdline-c-7" {
		t.Errorf("at level 16: %s", id)
	}
	previous := "1797494364.83"
	for _, intent := range []uint64{9, 35, 36, math.MaxUint64} {
		id := idOf(17, intent)
		if len(id) != 30 || !dialable(id) || byAge(previous, id) >= 0 {
			t.Errorf("intent %d has the ID %q, after %q", intent, id, previous)
		}
		previous = id
	}
}
