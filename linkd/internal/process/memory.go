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
const (
	spareFor    = 4 * time.Second
	spareLeast  = 32 << 20
	spareMost   = 256 << 20
	memoryMost  = 1600 // GOGC at most
	memoryEvery = 500 * time.Millisecond
)

// PaceMemory sets how often garbage is collected, until ctx ends. GOGC in the
// environment is obeyed instead.
func PaceMemory(ctx context.Context) {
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
		next := gcPercent(heap[0].Value.Uint64(), heap[1].Value.Uint64()-before)
		if next < now-now/8 || next > now+now/8 {
			now = next
			debug.SetGCPercent(now)
		}
	}
}

// gcPercent is the GOGC for a heap with so many bytes in use, and so many allocated in the
// last memoryEvery.
func gcPercent(live, allocated uint64) int {
	spare := min(max(allocated*uint64(spareFor/memoryEvery), spareLeast), spareMost)
	return int(min(max(spare*100/max(live, 1), 100), memoryMost))
}
