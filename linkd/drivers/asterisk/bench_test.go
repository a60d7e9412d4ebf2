package asterisk

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// busyCentre returns a link without a network that has followed some calls up to their answer.
func busyCentre(calls int) (*Conn, *traffic) {
	c := newConn(&driver.Link{Logger: hclog.NewNullLogger(), State: newCentre()}, new(Settings))
	c.TakeLists(lists{}, nil, false)
	c.TakeCheckpoint()
	g := new(traffic)
	for i := range calls {
		setUp, _ := g.call(i, 1)
		checkpointed(c, setUp)
	}
	return c, g
}

// checkpointed derives the facts and checkpoints of events, as the active link does.
func checkpointed(c *Conn, events []*ami.Message) {
	for _, m := range events {
		facts := c.FactsOf(m)
		c.Follow(m)
		if len(facts) > 0 {
			c.NextCheckpoint(true)
		}
	}
}

func BenchmarkQueueCall(b *testing.B) {
	for _, x := range []struct{ phones, others int }{{1, 0}, {1, 2000}, {50, 0}} {
		b.Run(fmt.Sprintf("phones=%d/others=%d", x.phones, x.others), func(b *testing.B) {
			c, g := busyCentre(x.others)
			for b.Loop() {
				b.StopTimer()
				g.lists = lists{}
				events := slices.Concat(g.call(x.others, x.phones))
				b.StartTimer()
				checkpointed(c, events)
			}
			if n := len(c.Model.Calls); n != x.others {
				b.Fatalf("%d calls are left, want %d", n, x.others)
			}
		})
	}
}

// Events wait for this part of a resync.
func BenchmarkResync(b *testing.B) {
	for _, calls := range []int{200, 2000} {
		b.Run(fmt.Sprint("calls=", calls), func(b *testing.B) {
			c, g := busyCentre(calls)
			before := c.Model
			for b.Loop() {
				c.TakeLists(g.lists, nil, false)
			}
			if c.Model != before {
				b.Fatal("the lists contradict the events")
			}
		})
	}
}

func BenchmarkDeviceSnapshot(b *testing.B) {
	const calls = 2000
	c, _ := busyCentre(calls)
	for i := 0; b.Loop(); i++ {
		dn := strconv.Itoa(100000 + i%calls)
		if len(c.Model.Snapshot(dn).Calls) != 1 || len(c.Model.WaitingAt(dn)) != 0 {
			b.Fatalf("wrong snapshot of %s", dn)
		}
	}
}
