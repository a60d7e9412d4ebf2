package asterisk

import (
	"math"
	"testing"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
)

func TestChannelIDFitsFreePBX(t *testing.T) {
	idOf := func(intent uint64) string {
		r := &request{Conn: &Conn{o: &driver.Link{Cluster: "c"}}, Task: &softswitch.Task{Intent: intent}}
		return r.channelID()
	}
	previous := "1797494364.83"
	for _, intent := range []uint64{9, 35, 36, math.MaxUint64} {
		id := idOf(intent)
		if len(id) != 30 || !dialable(id) || byAge(previous, id) >= 0 {
			t.Errorf("intent %d has the ID %q, after %q", intent, id, previous)
		}
		previous = id
	}
}
