package clients

import (
	"sync"
	"sync/atomic"
)

// Backlog is what waits to be written to all clients of a node. If it becomes too much, the
// client for which most waits is cut off.
type Backlog struct {
	most   int64
	octets atomic.Int64
	mu     sync.Mutex
	of     map[*outbox]struct{}
}

// NewBacklog makes one for all listeners of a node.
func NewBacklog() *Backlog { return &Backlog{most: maxBacklog, of: make(map[*outbox]struct{})} }

func (b *Backlog) join(o *outbox) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.of[o] = struct{}{}
}

func (b *Backlog) leave(o *outbox) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.drop(o)
}

func (b *Backlog) drop(o *outbox) {
	if _, ok := b.of[o]; ok {
		delete(b.of, o)
		b.octets.Add(-int64(o.uncount()))
	}
}

// add notes that more waits, or less.
func (b *Backlog) add(octets int) {
	if b.octets.Add(int64(octets)) <= b.most {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.octets.Load() > b.most && len(b.of) > 0 {
		var largest *outbox
		for o := range b.of {
			if largest == nil || o.pending() > largest.pending() {
				largest = o
			}
		}
		b.drop(largest)
		close(largest.overflowed)
	}
}
