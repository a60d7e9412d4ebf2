package process

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

// Go collects garbage each time the heap has doubled. A node's state is small beside the
// garbage that events leave, so under load it would collect many times a second. The heap
// may therefore grow by what the node allocates in spareFor, within bounds: a lightly
// loaded node stays small, and a busy one collects rarely.
//
// A large heap may still double, with two exceptions. The webhooks' backlog does not count, because
// its size is a promise to the operator. And a heap of mostly encoded bytes is cheap to mark, so it
// grows only by twice its part with pointers.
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
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(heap)
	usual := debug.SetGCPercent(100)
	defer debug.SetGCPercent(usual)
	for now := 100; ctx.Err() == nil; clock.Sleep(ctx, memoryEvery) {
		before := heap[1].Value.Uint64()
		metrics.Read(heap)
		next := gcPercent(usage{live: heap[0].Value.Uint64(), backlog: backlog(), pointers: heap[2].Value.Uint64(), allocated: heap[1].Value.Uint64() - before})
		if next < now-now/8 || next > now+now/8 {
			now = next
			debug.SetGCPercent(now)
		}
	}
}

// usage describes the heap, in bytes.
type usage struct {
	live      uint64
	backlog   uint64 // of live
	pointers  uint64 // what a collection must scan
	allocated uint64 // in the last memoryEvery
}

// gcPercent is the GOGC for a heap.
func gcPercent(u usage) int {
	spare := min(max(u.allocated*uint64(spareFor/memoryEvery), spareLeast), spareMost)
	growth := max(spare, min(u.live-min(u.backlog, u.live), 2*u.pointers))
	return int(min(max(growth*100/max(u.live, 1), memoryLeast), memoryMost))
}
