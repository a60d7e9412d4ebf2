package process

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/holdline/holdline/linkd/clock"
)

// Go collects garbage each time the heap has doubled. A node's state is small beside the
// garbage that events leave, so under load it would collect many times a second. The heap
// may therefore grow by what the node allocates in spareFor, within bounds: a lightly
// loaded node stays small, and a busy one collects rarely.
//
// A large heap may still double, except for the webhooks' backlog: that is cheap to mark, and its
// size is a promise to the operator.
const (
	spareFor    = 4 * time.Second
	spareLeast  = 32 << 20
	spareMost   = 256 << 20
	memoryLeast = 5    // GOGC at least
	memoryMost  = 1600 // GOGC at most
	memoryEvery = 500 * time.Millisecond
)

// PaceMemory sets how often garbage is collected, until ctx ends. GOGC in the
// environment is obeyed instead. backlog returns the bytes of the heap that must not double.
func PaceMemory(ctx context.Context, backlog func() uint64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(heap)
	usual := debug.SetGCPercent(100)
	defer debug.SetGCPercent(usual)
	for now := 100; ctx.Err() == nil; clock.Sleep(ctx, memoryEvery) {
		before := heap[1].Value.Uint64()
		metrics.Read(heap)
		next := gcPercent(heap[0].Value.Uint64(), backlog(), heap[1].Value.Uint64()-before)
		if next < now-now/8 || next > now+now/8 {
			now = next
			debug.SetGCPercent(now)
		}
	}
}

// gcPercent is the GOGC for a heap with live bytes in use, of which some are backlog, and the bytes
// allocated in the last memoryEvery.
func gcPercent(live, backlog, allocated uint64) int {
	spare := min(max(allocated*uint64(spareFor/memoryEvery), spareLeast), spareMost)
	growth := max(spare, live-min(backlog, live))
	return int(min(max(growth*100/max(live, 1), memoryLeast), memoryMost))
}
