package node

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	clockOff  = 10 * time.Second // more than nodes' clocks should differ
	clockSeen = 10 * time.Second // for how long what was seen of them counts
)

// offClock is by how much another node's clock was ahead of this one's.
type offClock struct {
	now time.Time
	by  time.Duration
}

// Clocks are the nodes whose clocks differ from this one's, and by how much. Only a leader
// looks.
func (n *Node) Clocks() map[string]time.Duration {
	off := make(map[string]time.Duration)
	n.clocks.Range(func(id, seen any) bool {
		if c := seen.(offClock); time.Since(c.now) < clockSeen && c.by.Abs() > clockOff {
			off[id.(string)] = c.by
		}
		return true
	})
	return off
}

// agreedTime asks the voters for their wall clocks, and returns as soon as a majority of
// them agrees within clockOff. A lone voter has no clock to check its own against.
func (n *Members) agreedTime(ctx context.Context) (time.Time, bool) {
	voters := votersOf(n.Configuration().Servers)
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, n.o.Timing.Lease)
	defer cancel()
	responses := make(chan *progress, len(voters))
	for _, s := range voters {
		asking.Go(func() {
			p, _ := n.ask(ctx, s)
			responses <- p
		})
	}
	var offsets []time.Duration
	for range voters {
		if p := <-responses; p != nil {
			offsets = append(offsets, p.Now.Sub(n.o.Clock.Now()))
		}
		if offset, ok := agreed(offsets, max(2, len(voters)/2+1)); ok {
			return n.o.Clock.Now().Add(offset), true
		}
	}
	return time.Time{}, false
}

// agreed returns the smallest of quorum clock offsets that lie within clockOff of each other.
func agreed(offsets []time.Duration, quorum int) (time.Duration, bool) {
	slices.Sort(offsets)
	for i := 0; i+quorum <= len(offsets); i++ {
		if spread := offsets[i+quorum-1] - offsets[i]; spread >= 0 && spread <= clockOff { // negative: overflow
			return offsets[i], true
		}
	}
	return 0, false
}
